"""Counts the test cases in the reports of Bazel and pytest.

A test that crashed, timed out or never ran counts as one failure, as does an error of either
program without any failed test.
"""

import collections
import json
import urllib.parse
import xml.etree.ElementTree as ElementTree

OUTCOMES = ("passed", "failed", "skipped")
# The OUTCOMES of some cases of a target: a Bazel test, a Python file or a Go package.
Result = collections.namedtuple("Result", "target outcomes seconds", defaults=[0])


def _read_cases(path):
    """Returns the cases in a JUnit file, or none if it is missing or truncated."""
    try:
        return list(ElementTree.parse(path).iter("testcase"))
    except (OSError, ElementTree.ParseError):
        return []


def _outcome_of(case):
    if case.find("failure") is not None or case.find("error") is not None:
        return "failed"
    if case.get("status") == "notrun" or case.find("skipped") is not None:
        return "skipped"
    return "passed"


def _with_exit_code(results, program, exit_code):
    if exit_code != 0 and not any("failed" in result.outcomes for result in results):
        return [*results, Result(program, ["failed"])]
    return results


def read_events(file):
    """Returns the events of --build_event_json_file. After a crash, the last may be incomplete."""
    return [json.loads(line) for line in file.read_text("utf-8").split("\n")[:-1]]


def built_targets(events):
    return {event["id"]["targetCompleted"]["label"] for event in events
            if event.get("completed", {}).get("success")}


def _of_shard(label, test_result):
    outcomes = []
    for output in test_result.get("testActionOutput", []):
        if output["name"] == "test.xml":
            path = urllib.parse.unquote(urllib.parse.urlparse(output["uri"]).path)
            outcomes = [_outcome_of(case) for case in _read_cases(path)]
    if test_result.get("status") != "PASSED" and "failed" not in outcomes:
        outcomes.append("failed")  # It may have crashed between two cases.
    if test_result.get("cachedLocally"):
        return Result(label, outcomes)
    return Result(label, outcomes, int(test_result.get("testAttemptDurationMillis", 0)) / 1000)


def of_bazel(events, exit_code):
    """Returns the Results of one Bazel command."""
    tests, shards = set(), {}
    for event in events:
        if "testSize" in event.get("configured", {}):
            tests.add(event["id"]["targetConfigured"]["label"])
        if "testResult" in event:
            run = event["id"]["testResult"]
            # Only a shard's last attempt counts.
            key = (run["label"], run.get("run"), run.get("shard"))
            shards[key] = _of_shard(run["label"], event["testResult"])
    never_ran = sorted(tests - {result.target for result in shards.values()})
    results = [*shards.values(), *(Result(label, ["failed"]) for label in never_ran)]
    return _with_exit_code(results, "Bazel", exit_code)


def of_pytest(report, exit_code):
    """Returns the Results in the JUnit file of pytest. A Go package counts as its own tests."""
    results = []
    for case in _read_cases(report):
        if "name" not in case.attrib:  # It was interrupted.
            continue
        target, outcomes = case.get("file", "pytest"), [_outcome_of(case)]
        properties = {one.get("name"): one.get("value") for one in case.iter("property")}
        if "go_package" in properties:
            target = properties["go_package"]
            outcomes = list(json.loads(properties["go_outcomes"]).values())
            if _outcome_of(case) == "failed" and "failed" not in outcomes:
                outcomes.append("failed")
        results.append(Result(target, outcomes, float(case.get("time", 0))))
    return _with_exit_code(results, "pytest", exit_code) or [Result("pytest", ["failed"])]


def total(results):
    """Returns the number of cases with each of the OUTCOMES."""
    return tuple(sum(result.outcomes.count(outcome) for result in results) for outcome in OUTCOMES)


def rows(results):
    """Yields a line for each result: its target, seconds and total(), separated by tabs."""
    for result in results:
        yield "\t".join(map(str, (result.target, result.seconds, *total([result])))) + "\n"
