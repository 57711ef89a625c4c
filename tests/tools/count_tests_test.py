"""Tests for count_tests.py, using synthetic build events."""

import os

import count_tests

LABEL = "//claim:claim_test"


def configured(label=LABEL):
    return {"id": {"targetConfigured": {"label": label}},
            "configured": {"targetKind": "cc_test rule", "testSize": "MEDIUM"}}


def count(events, exit_code):
    return count_tests.total(count_tests.of_bazel(events, exit_code))


def result(directory, status, xml=None, label=LABEL, shard=1, attempt=1):
    """Returns a testResult event whose report contains `xml`."""
    outputs = []
    if xml is not None:
        path = os.path.join(directory, f"{shard} {attempt}.xml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(xml)
        outputs = [{"name": "test.log", "uri": "file:///nowhere"},
                   {"name": "test.xml", "uri": "file://" + path.replace(" ", "%20")}]
    return {"id": {"testResult": {"label": label, "run": 1, "shard": shard,
                                  "attempt": attempt}},
            "testResult": {"testActionOutput": outputs, "status": status}}


def test_cases_of_a_passing_test_are_all_passed(directory):
    xml = ('<testsuites><testsuite><testcase name="a" status="run"/>'
           '<testcase name="b" status="run"/></testsuite></testsuites>')
    events = [configured(), result(directory, "PASSED", xml)]
    assert count(events, 0) == (2, 0, 0)


def test_a_failed_case_leaves_the_others_passed(directory):
    xml = ('<testsuites><testsuite><testcase name="a" status="run"><failure/></testcase>'
           '<testcase name="b" status="run"/></testsuite></testsuites>')
    events = [configured(), result(directory, "FAILED", xml)]
    assert count(events, 3) == (1, 1, 0)


def test_disabled_and_skipped_cases_are_not_passed(directory):
    xml = ('<testsuites><testsuite><testcase name="a" status="notrun"/>'
           '<testcase name="b" status="run"><skipped/></testcase></testsuite></testsuites>')
    events = [configured(), result(directory, "PASSED", xml)]
    assert count(events, 0) == (0, 0, 2)


def test_shards_are_added_up(directory):
    xml = '<testsuites><testsuite><testcase name="a" status="run"/></testsuite></testsuites>'
    events = [
        configured(), result(directory, "PASSED", xml),
        result(directory, "PASSED", xml, shard=2)]
    assert count(events, 0) == (2, 0, 0)


def test_only_the_last_attempt_counts(directory):
    good = '<testsuites><testsuite><testcase name="a" status="run"/></testsuite></testsuites>'
    events = [configured(), result(directory, "FAILED", attempt=1),
              result(directory, "PASSED", good, attempt=2)]
    assert count(events, 0) == (1, 0, 0)


def test_crash_without_xml_is_one_failure(directory):
    events = [configured(), result(directory, "FAILED")]
    assert count(events, 3) == (0, 1, 0)


def test_timeout_after_passing_cases_is_one_failure(directory):
    xml = '<testsuites><testsuite><testcase name="a" status="run"/></testsuite></testsuites>'
    events = [configured(), result(directory, "TIMEOUT", xml)]
    assert count(events, 3) == (1, 1, 0)


def test_truncated_xml_is_one_failure(directory):
    events = [configured(), result(directory, "FAILED", "<testsuites><testsu")]
    assert count(events, 3) == (0, 1, 0)


def test_a_test_that_was_not_built_is_one_failure():
    assert count([configured(), configured("//b:b_test")], 1) == (0, 2, 0)


def test_a_library_that_was_not_built_is_one_failure(directory):
    xml = '<testsuites><testsuite><testcase name="a" status="run"/></testsuite></testsuites>'
    events = [configured(), result(directory, "PASSED", xml)]
    assert count(events, 1) == (1, 1, 0)


def test_a_build_that_never_began_is_one_failure():
    assert count([], 1) == (0, 1, 0)
