"""Writes per-case test results as JUnit XML for Bazel and count_tests.py.

Standalone checks call write_xml(). Files of unittest cases call main().
"""

import os
import pathlib
import sys
import unittest
import xml.etree.ElementTree as ElementTree

# tools/test sets the variable if the system denies the sandbox's namespaces.
HAS_NAMESPACES = "STOPGAP_NO_NAMESPACES" not in os.environ
needs_namespaces = unittest.skipUnless(HAS_NAMESPACES, "needs user namespaces")


def write_xml(suite, cases, skipped=()):
    """Writes (name, failure message or None) pairs, and the names of the `skipped` cases, to
    $XML_OUTPUT_FILE, if it is set."""
    path = os.environ.get("XML_OUTPUT_FILE")
    if not path:
        return
    failures = sum(failure is not None for _, failure in cases)
    root = ElementTree.Element("testsuites")
    element = ElementTree.SubElement(
        root, "testsuite", name=suite, tests=str(len(cases) + len(skipped)), failures=str(failures))
    for name, failure in cases:
        case = ElementTree.SubElement(element, "testcase", name=name, classname=suite, status="run")
        if failure is not None:
            # XML cannot represent control characters.
            text = "".join(c for c in failure if c.isprintable() or c in "\n\t")
            ElementTree.SubElement(case, "failure", message=text)
    for name in skipped:
        case = ElementTree.SubElement(element, "testcase", name=name, classname=suite)
        ElementTree.SubElement(case, "skipped")
    ElementTree.ElementTree(root).write(path, encoding="utf-8", xml_declaration=True)


def is_shard():
    """Returns whether Bazel runs this test in several processes."""
    return "TEST_TOTAL_SHARDS" in os.environ


def shard_of(items):
    """Returns the items that this shard of a Bazel test runs, or all if it has no shards."""
    if not is_shard():
        return list(items)
    pathlib.Path(os.environ["TEST_SHARD_STATUS_FILE"]).touch()  # Tells Bazel that we divide them.
    return list(items)[int(os.environ["TEST_SHARD_INDEX"])::int(os.environ["TEST_TOTAL_SHARDS"])]


def skip_script_without_namespaces():
    """Exits if namespaces are denied. A script without unittest cases counts as one case."""
    if HAS_NAMESPACES:
        return
    script = os.path.basename(sys.argv[0])
    write_xml(script, [], shard_of([case.id() for case in _main_cases()] or [script]))
    sys.exit(0)


def _main_cases():
    return _cases_in(unittest.defaultTestLoader.loadTestsFromModule(sys.modules["__main__"]))


def _cases_in(suite):
    for test in suite:
        yield from _cases_in(test) if isinstance(test, unittest.TestSuite) else [test]


class _Result(unittest.TextTestResult):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.cases = {}

    def startTest(self, test):
        super().startTest(test)
        self.cases[test.id()] = None

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        self.cases.pop(test.id(), None)

    def addFailure(self, test, error):
        super().addFailure(test, error)
        self.cases[test.id()] = self.failures[-1][1]

    def addError(self, test, error):
        super().addError(test, error)
        self.cases[test.id()] = self.errors[-1][1]

    def addSubTest(self, test, subtest, error):
        super().addSubTest(test, subtest, error)
        if error is not None:
            self.cases[test.id()] = f"{subtest}: {error[1]}"


def main():
    """Runs the unittest cases of the program's main file, and exits with 1 if one failed."""
    suite = unittest.TestSuite(shard_of(_main_cases()))
    result = unittest.TextTestRunner(resultclass=_Result, verbosity=2, stream=sys.stdout).run(suite)
    write_xml(os.path.basename(sys.argv[0]), list(result.cases.items()),
              [test.id() for test, _ in result.skipped])
    sys.exit(0 if result.wasSuccessful() else 1)
