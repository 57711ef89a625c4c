#!/usr/bin/env python3
"""Counts the test cases of one `bazel test` run.

Prints `N passed, M failed[, K skipped]`, and exits with 1 if anything failed or nothing ran.

    tools/count_tests.py --bazel_exit_code N EVENTS

EVENTS is the output of --build_event_json_file. Cases are counted from each test's XML report. A
test that crashed, timed out or never ran counts as one failure, as does a Bazel error without any
failed test.
"""

import argparse
import json
import sys
import urllib.parse
import xml.etree.ElementTree as ElementTree


def cases_of(xml_text):
    """Returns "passed", "failed" or "skipped" for each case of one test.xml."""
    cases = []
    for case in ElementTree.fromstring(xml_text).iter("testcase"):
        if case.find("failure") is not None or case.find("error") is not None:
            cases.append("failed")
        elif case.get("status") == "notrun" or case.find("skipped") is not None:
            cases.append("skipped")
        else:
            cases.append("passed")
    return cases


def result_of(test_result):
    """Returns (cases, complete) for one testResult event. `complete` is false if the test failed
    without a failing case."""
    cases = []
    for output in test_result.get("testActionOutput", []):
        if output["name"] == "test.xml":
            uri = urllib.parse.urlparse(output["uri"])
            cases = read_cases(urllib.parse.unquote(uri.path))
    # The test may have crashed between two cases.
    complete = test_result.get("status") == "PASSED" or "failed" in cases
    return cases, complete


def read_cases(path):
    """Returns the cases in an XML file, or none if it is missing or truncated."""
    try:
        with open(path, "rb") as xml:
            return cases_of(xml.read())
    except (OSError, ElementTree.ParseError):
        return []


def results_of(events):
    """Returns (result_of() for each test shard, labels of the tests without a result)."""
    tests, results = set(), {}
    for event in events:
        identity = event["id"]
        if "testSize" in event.get("configured", {}):
            tests.add(identity["targetConfigured"]["label"])
        if "testResult" in event:
            run = identity["testResult"]
            # Only a shard's last attempt counts.
            key = (run["label"], run.get("run"), run.get("shard"))
            results[key] = result_of(event["testResult"])
    return list(results.values()), tests - {label for label, _, _ in results}


def count(events, bazel_exit_code):
    """Returns (passed, failed, skipped) over all events, given as decoded JSON objects."""
    results, never_ran = results_of(events)
    outcomes = [outcome for cases, _ in results for outcome in cases]
    failed = outcomes.count("failed")
    failed += sum(not complete for _, complete in results) + len(never_ran)
    if bazel_exit_code != 0 and failed == 0:
        failed = 1
    return outcomes.count("passed"), failed, outcomes.count("skipped")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bazel_exit_code", type=int, required=True)
    parser.add_argument("events")
    arguments = parser.parse_args()
    with open(arguments.events, encoding="utf-8") as lines:
        events = [json.loads(line) for line in lines if line.strip()]
    passed, failed, skipped = count(events, arguments.bazel_exit_code)
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 0 if failed == 0 and passed > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
