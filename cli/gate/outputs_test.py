#!/usr/bin/python3
"""Tests the gate's report files with the tools that consume them.

    outputs_test.py STOPGAP

JUnit is read by junitparser, SARIF by sarif-tools and HTML by Chromium.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
READERS = os.path.join(TREE, ".stopgap/readers")
sys.dont_write_bytecode = True
sys.path[:0] = [os.path.join(TREE, "tools"), READERS]
import browser  # noqa: E402
import cases  # noqa: E402
import junitparser  # noqa: E402
from sarif import loader  # noqa: E402
from selenium.webdriver.common.keys import Keys  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
# A dispatch bug that both scenarios detect.
FAILING = ["gate", "schema-always", "migration-always", "--exchange", "mark,create", "--quiet"]


def stopgap(directory, *arguments, **variables):
    """Runs the program in `directory` on the scenarios of this tree."""
    environment = dict(os.environ, STOPGAP_ROOT=TREE, STOPGAP_CALLED="./stopgap", **variables)
    return subprocess.run([STOPGAP, *arguments], cwd=directory, env=environment, text=True,
                          check=False, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


class FilesTest(unittest.TestCase):
    """One gate that fails, with every file."""

    @classmethod
    def setUpClass(cls):
        cls.own = tempfile.TemporaryDirectory()
        cls.directory = cls.own.name
        cls.run_ = stopgap(cls.directory, *FAILING, "--json", "gate.json", "--junit", "gate.xml",
                           "--sarif", "gate.sarif", "--summary", "gate.md", "--html", "gate.html",
                           GITHUB_ACTIONS="true")

    @classmethod
    def tearDownClass(cls):
        cls.own.cleanup()

    def path(self, name):
        return os.path.join(self.directory, name)

    def text(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def title(self):
        cause, = json.loads(self.text("gate.json"))["causes"]
        self.assertIn("Job", cause["title"])
        return cause["title"]

    def test_junit_has_a_case_for_each_scenario(self):
        xml = junitparser.JUnitXml.fromfile(self.path("gate.xml"))
        failed = {case.name: case.result[0] for suite in xml for case in suite if case.result}
        self.assertEqual(set(failed), {"schema-always", "migration-always"})
        self.assertEqual((xml.tests, xml.failures, xml.errors), (3, 2, 0))
        self.assertEqual(failed["schema-always"].message, self.title())

    def test_sarif_names_the_line(self):
        file = loader.load_sarif_file(self.path("gate.sarif"))
        records = file.get_records()
        self.assertEqual(len(records), 1, records)
        self.assertEqual(records[0]["Location"], "lifecycle/dispatch/driver.cc")
        self.assertEqual(records[0]["Severity"], "error")
        with open(os.path.join(TREE, records[0]["Location"]), encoding="utf-8") as source:
            line = source.read().split("\n")[records[0]["Line"] - 1]
        self.assertIn("Create", line)

    def test_annotates_only_on_github(self):
        annotations = [line for line in self.run_.stdout.split("\n") if line.startswith("::error ")]
        self.assertEqual(len([one for one in annotations if "file=lifecycle/" in one]), 1)
        self.assertNotIn("::error", stopgap(self.directory, *FAILING, GITHUB_ACTIONS="").stdout)

    def test_a_shard_leaves_annotations_to_merge(self):
        part = stopgap(self.directory, *FAILING, "--shard", "1/1", "--json", "part.json",
                       GITHUB_ACTIONS="true")
        self.assertEqual((part.returncode, part.stdout.count("::error")), (1, 0), part.stderr)
        whole = stopgap(self.directory, "merge", "part.json", GITHUB_ACTIONS="true")
        self.assertIn("::error file=lifecycle/", whole.stdout)

    def test_summary_has_a_heading_for_each_cause(self):
        self.assertIn(f"### 1. {self.title()}", self.text("gate.md"))

    def test_a_violation_outranks_a_write_error(self):
        os.mkdir(self.path("full"))
        run = stopgap(self.directory, *FAILING, "--junit", "/dev/full")
        self.assertEqual(run.returncode, 1, run.stderr)
        self.assertIn("/dev/full: cannot be written: No space left on device", run.stderr)


class InterruptTest(unittest.TestCase):
    def test_reports_partial_results(self):
        with tempfile.TemporaryDirectory() as directory:
            # With --fail-fast the smallest scenario comes first, so its result is there soon.
            with subprocess.Popen(
                    [STOPGAP, "gate", "--junit", "gate.xml", "--verbose", "--fail-fast"],
                    cwd=directory, text=True,
                    env=dict(os.environ, STOPGAP_ROOT=TREE), stdout=subprocess.PIPE) as gate:
                for line in gate.stdout:
                    if "readable" in line:
                        break
                gate.send_signal(signal.SIGTERM)
                output = gate.stdout.read()
                self.assertEqual(gate.wait(), 3, output)
            self.assertIn("not explored because the run was interrupted", output)
            xml = junitparser.JUnitXml.fromfile(os.path.join(directory, "gate.xml"))
            self.assertGreater(xml.errors, 100)
            self.assertGreater(xml.tests, xml.errors)


class PageTest(unittest.TestCase):
    """The page, offline, with a keyboard and nothing else."""

    @classmethod
    def setUpClass(cls):
        cls.own = tempfile.TemporaryDirectory()
        page = os.path.join(cls.own.name, "gate.html")
        stopgap(cls.own.name, *FAILING, "--html", page)
        cls.size = os.path.getsize(page)
        cls.browser = browser.start()
        cls.browser.get(f"file://{page}")

    @classmethod
    def tearDownClass(cls):
        cls.browser.quit()
        cls.own.cleanup()

    def press(self, *keys):
        for key in keys:
            self.browser.switch_to.active_element.send_keys(key)

    def address(self):
        return self.browser.current_url.partition("#")[2]

    def test_is_small_and_self_contained(self):
        self.assertLess(self.size, 5_000_000)
        self.assertEqual(self.browser.get_log("browser"), [])
        asked = [json.loads(entry["message"])["message"] for entry in
                 self.browser.get_log("performance")]
        urls = {one["params"]["request"]["url"].partition("#")[0] for one in asked
                if one["method"] == "Network.requestWillBeSent"}
        self.assertEqual({url for url in urls if not url.startswith("file://")}, set())
        self.assertLess(browser.load_cpu_seconds(self.browser), 1)

    def test_keys_choose_a_step_and_the_address_names_it(self):
        self.browser.execute_script("location.hash = '#cause-1/step-0'")
        time.sleep(0.2)
        self.press(Keys.ARROW_DOWN, Keys.ARROW_DOWN)
        self.assertEqual(self.address(), "cause-1/step-2")
        self.assertIn("Stored after step 2", self.browser.page_source)
        self.press(Keys.ARROW_UP)
        self.assertEqual(self.address(), "cause-1/step-1")

    def test_marks_the_violation(self):
        self.assertTrue(self.browser.find_elements("css selector", ".row.violation"))

    def test_the_matrix_marks_the_stop_of_the_violation(self):
        self.assertEqual(browser.matrix_cell(self.browser, "job-created", "stop after").text,
                         "violation 1")
        self.assertRegex(browser.matrix_cell(self.browser, "job-created", "stop before").text,
                         r"^\? \d+$")

    def test_the_matrix_counts_api_faults(self):
        self.assertRegex(browser.matrix_cell(self.browser, "dispatch-mark", "conflict").text,
                         r"^\? \d+$")

    def test_shows_masked_fields(self):
        original = self.browser.current_url
        self.addCleanup(self.browser.get, original)
        with open(os.path.join(self.own.name, "gate.html"), encoding="utf-8") as file:
            page = file.read().replace(
                'id="data">{', 'id="data">{"masked_fields":[{"object":"Secret","field":"data.a"}],')
        masked = os.path.join(self.own.name, "masked.html")
        with open(masked, "w", encoding="utf-8") as file:
            file.write(page)
        self.browser.get(f"file://{masked}")
        self.assertIn("Secret data.a", self.browser.find_element("id", "notices").text)

    def test_fits_a_phone(self):
        for width in (360, 1400):
            self.assertLessEqual(browser.page_width(self.browser, width), width)


if __name__ == "__main__":
    cases.main()
