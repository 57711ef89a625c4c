#!/usr/bin/env python3
"""Counts the test cases of one `bazel test`.

Prints `N passed, M failed`, and exits with 1 when anything failed or nothing ran.

    tools/count_tests.py --bazel_exit_code N EVENTS

EVENTS is what --build_event_json_file wrote: one JSON object a line. Cases are counted in the XML
that each test left. What left none counts as one failed case: a test that was not built or not
run, one that died or hung, and, when Bazel itself gave up without naming a test, that.
"""

import argparse
import json
import sys
import urllib.parse
import xml.etree.ElementTree as ElementTree


def cases_of(xml_text):
    """Returns (name, passed) for each case of one test.xml that ran."""
    cases = []
    for case in ElementTree.fromstring(xml_text).iter("testcase"):
        name = f"{case.get('classname', '')}.{case.get('name', '')}"
        if case.find("failure") is not None or case.find("error") is not None:
            cases.append((name, False))
        elif case.get("status") != "notrun" and case.find("skipped") is None:
            cases.append((name, True))
    return cases


def result_of(test_result):
    """Returns (cases, whole) for one testResult event, of one run of one shard: `whole` is false
    when it failed and none of its cases did."""
    cases = []
    for output in test_result.get("testActionOutput", []):
        if output["name"] == "test.xml":
            uri = urllib.parse.urlparse(output["uri"])
            cases = read_cases(urllib.parse.unquote(uri.path))
    # It may have died between two cases.
    whole = test_result.get("status") == "PASSED" or not all(passed for _, passed in cases)
    return cases, whole


def read_cases(path):
    """Returns the cases of a file, and none where its test did not live to end it."""
    try:
        with open(path, "rb") as xml:
            return cases_of(xml.read())
    except (OSError, ElementTree.ParseError):
        return []


def results_of(events):
    """Returns what result_of says of each shard of each test, and the labels of all that left
    nothing."""
    tests, results = set(), {}
    for event in events:
        identity = event["id"]
        if "testSize" in event.get("configured", {}):
            tests.add(identity["targetConfigured"]["label"])
        if "testResult" in event:
            run = identity["testResult"]
            # Of several attempts of one shard the last one counts.
            which = (run["label"], run.get("run"), run.get("shard"))
            results[which] = result_of(event["testResult"])
    return list(results.values()), tests - {label for label, _, _ in results}


def count(events, bazel_exit_code):
    """Returns (passed, failed) over all events, given as an iterable of decoded JSON objects."""
    results, never_ran = results_of(events)
    passed = sum(ok for cases, _ in results for _, ok in cases)
    failed = sum(not ok for cases, _ in results for _, ok in cases)
    failed += sum(not whole for _, whole in results) + len(never_ran)
    if bazel_exit_code != 0 and failed == 0:
        failed = 1
    return passed, failed


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bazel_exit_code", type=int, required=True)
    parser.add_argument("events")
    arguments = parser.parse_args()
    with open(arguments.events, encoding="utf-8") as lines:
        events = [json.loads(line) for line in lines if line.strip()]
    passed, failed = count(events, arguments.bazel_exit_code)
    print(f"{passed} passed, {failed} failed")
    return 0 if failed == 0 and passed > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
