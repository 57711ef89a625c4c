#!/usr/bin/env python3
"""What CI systems and browsers make of the files that a gate writes.

    outputs_test.py STOPGAP

Each is read by a program that people read such files with: JUnit by junitparser, SARIF by
sarif-tools, the page by Chromium. The workflows in docs/ci/ are held to the schemas that
check-jsonschema carries.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
READERS = os.path.join(TREE, ".stopgap/readers")
sys.dont_write_bytecode = True
sys.path[:0] = [os.path.join(TREE, "tools"), READERS]
import cases  # noqa: E402
import jsonschema  # noqa: E402
import junitparser  # noqa: E402
import yaml  # noqa: E402
from sarif import loader  # noqa: E402
from selenium import webdriver  # noqa: E402
from selenium.webdriver.common.keys import Keys  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
# A mistake in how two families dispatch, which both scenarios find.
BROKEN = ["gate", "schema-always", "migration-always", "--exchange", "mark,create", "--quiet"]


def stopgap(folder, *arguments, **variables):
    """Runs the program in a folder of its own, on the scenarios of this tree."""
    environment = dict(os.environ, STOPGAP_ROOT=TREE, STOPGAP_CALLED="./stopgap", **variables)
    return subprocess.run([STOPGAP, *arguments], cwd=folder, env=environment, text=True,
                          check=False, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


class FilesTest(unittest.TestCase):
    """One gate that fails, with every file."""

    @classmethod
    def setUpClass(cls):
        cls.own = tempfile.TemporaryDirectory()
        cls.folder = cls.own.name
        cls.run_ = stopgap(cls.folder, *BROKEN, "--json", "gate.json", "--junit", "gate.xml",
                           "--sarif", "gate.sarif", "--summary", "gate.md", "--html", "gate.html",
                           GITHUB_ACTIONS="true")

    @classmethod
    def tearDownClass(cls):
        cls.own.cleanup()

    def path(self, name):
        return os.path.join(self.folder, name)

    def text(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def test_junit_has_a_case_for_each_scenario(self):
        xml = junitparser.JUnitXml.fromfile(self.path("gate.xml"))
        failed = {case.name: case.result[0] for suite in xml for case in suite if case.result}
        self.assertEqual(set(failed), {"schema-always", "migration-always"})
        self.assertEqual((xml.tests, xml.failures, xml.errors), (3, 2, 0))
        self.assertEqual(failed["schema-always"].message,
                         "A claim has no dispatch mark although its Job may exist.")

    def test_sarif_names_the_line(self):
        file = loader.load_sarif_file(self.path("gate.sarif"))
        records = file.get_records()
        self.assertEqual(len(records), 1, records)
        self.assertEqual(records[0]["Location"], "lifecycle/dispatch/driver.cc")
        self.assertEqual(records[0]["Severity"], "error")
        with open(os.path.join(TREE, records[0]["Location"]), encoding="utf-8") as source:
            line = source.read().split("\n")[records[0]["Line"] - 1]
        self.assertIn("Create", line)

    def test_annotations_come_where_they_are_asked_for(self):
        annotations = [line for line in self.run_.stdout.split("\n") if line.startswith("::error ")]
        self.assertEqual(len([one for one in annotations if "file=lifecycle/" in one]), 1)
        self.assertNotIn("::error", stopgap(self.folder, *BROKEN, GITHUB_ACTIONS="").stdout)

    def test_a_part_leaves_the_annotations_to_the_merge(self):
        part = stopgap(self.folder, *BROKEN, "--shard", "1/1", "--json", "part.json",
                       GITHUB_ACTIONS="true")
        self.assertEqual((part.returncode, part.stdout.count("::error")), (1, 0), part.stderr)
        whole = stopgap(self.folder, "merge", "part.json", GITHUB_ACTIONS="true")
        self.assertIn("::error file=lifecycle/", whole.stdout)

    def test_summary_has_a_heading_for_each_cause(self):
        self.assertIn("### 1. A claim has no dispatch mark although its Job may exist.", self.text("gate.md"))

    def test_what_was_found_outranks_what_cannot_be_written(self):
        os.mkdir(self.path("full"))
        run = stopgap(self.folder, *BROKEN, "--junit", "/dev/full")
        self.assertEqual(run.returncode, 1, run.stderr)
        self.assertIn("/dev/full: cannot be written: No space left on device", run.stderr)


class StoppedTest(unittest.TestCase):
    def test_a_gate_that_is_stopped_says_what_it_knows(self):
        with tempfile.TemporaryDirectory() as folder:
            with subprocess.Popen(
                    [STOPGAP, "gate", "--junit", "gate.xml", "--quiet"], cwd=folder, text=True,
                    env=dict(os.environ, STOPGAP_ROOT=TREE), stdout=subprocess.PIPE) as gate:
                for line in gate.stdout:
                    if "readable" in line:
                        break
                gate.send_signal(signal.SIGTERM)
                said = gate.stdout.read()
                self.assertEqual(gate.wait(), 3, said)
            self.assertIn("were not explored when the run was stopped", said)
            xml = junitparser.JUnitXml.fromfile(os.path.join(folder, "gate.xml"))
            self.assertGreater(xml.skipped, 100)
            self.assertGreater(xml.tests, xml.skipped)


class PageTest(unittest.TestCase):
    """The page, offline, with a keyboard and nothing else."""

    @classmethod
    def setUpClass(cls):
        cls.own = tempfile.TemporaryDirectory()
        page = os.path.join(cls.own.name, "gate.html")
        stopgap(cls.own.name, *BROKEN, "--html", page)
        cls.size = os.path.getsize(page)
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        for argument in ("headless", "disable-gpu", "disable-dev-shm-usage", "disable-sync",
                         "disable-background-networking", "disable-component-update",
                         # Chromium does not start as root otherwise.
                         *(["no-sandbox"] if os.geteuid() == 0 else [])):
            options.add_argument(f"--{argument}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        cls.browser = webdriver.Chrome(
            service=webdriver.chrome.service.Service("/usr/bin/chromedriver"), options=options)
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

    def test_is_small_and_asks_for_nothing_else(self):
        self.assertLess(self.size, 5_000_000)
        self.assertEqual(self.browser.get_log("browser"), [])
        asked = [json.loads(entry["message"])["message"] for entry in
                 self.browser.get_log("performance")]
        urls = {one["params"]["request"]["url"].partition("#")[0] for one in asked
                if one["method"] == "Network.requestWillBeSent"}
        self.assertEqual({url for url in urls if not url.startswith("file://")}, set())
        loaded = self.browser.execute_script(
            "return performance.timing.domComplete - performance.timing.navigationStart")
        self.assertLess(loaded, 1000)

    def test_keys_choose_a_step_and_the_address_names_it(self):
        self.browser.execute_script("location.hash = '#cause-1/step-0'")
        time.sleep(0.2)
        self.press(Keys.ARROW_DOWN, Keys.ARROW_DOWN)
        self.assertEqual(self.address(), "cause-1/step-2")
        self.assertIn("Stored after step 2", self.browser.page_source)
        self.press(Keys.ARROW_UP)
        self.assertEqual(self.address(), "cause-1/step-1")

    def test_fits_a_phone(self):
        for width in (360, 1400):
            self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
                "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": width < 500})
            self.assertLessEqual(
                self.browser.execute_script("return document.documentElement.scrollWidth"), width)


class WorkflowsTest(unittest.TestCase):
    def test_are_as_github_and_gitlab_read_them(self):
        schemas = os.path.join(READERS, "check_jsonschema/builtin_schemas/vendor")
        for name, schema in (("github", "github-workflows"), ("gate-github", "github-workflows"),
                             ("gitlab", "gitlab-ci"), ("gate-gitlab", "gitlab-ci")):
            with open(os.path.join(TREE, f"docs/ci/{name}.yml"), encoding="utf-8") as file:
                # YAML 1.1 takes the key `on` for True.
                workflow = {"on" if key is True else key: value
                            for key, value in yaml.safe_load(file).items()}
            with open(os.path.join(schemas, f"{schema}.json"), encoding="utf-8") as file:
                jsonschema.validate(workflow, json.load(file))


if __name__ == "__main__":
    cases.main()
