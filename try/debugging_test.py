#!/usr/bin/python3
"""Debugs a real campaign's finding with Chromium, the saved files and kubectl.

    debugging_test.py STOPGAP TRACER
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
EXAMPLES = TREE / "examples/controllers"
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import browser  # noqa: E402
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import try_setup  # noqa: E402
from selenium.webdriver.common.keys import Keys  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
PASSWORD, ENCODED = "correct-horse-battery", "Y29ycmVjdC1ob3JzZS1iYXR0ZXJ5"
SECRET = {"apiVersion": "v1", "kind": "Secret", "stringData": {"key": PASSWORD},
          "metadata": {"name": "login", "namespace": "default"}}
CONTROLLER = 'seq 100; echo "using $(cat key)"; exec "$0" random-name --with-bug'
CREATE = "create Job default/backup-*"


class DebuggingTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.directory / "secret.yaml").write_text(json.dumps(SECRET))
        (cls.directory / "key").write_text(PASSWORD)
        run = subprocess.run(
            [STOPGAP, "try", "--crds", EXAMPLES / "crds.yaml", "--apply", EXAMPLES / "task.yaml",
             "--apply=secret.yaml", "--json=try.json", "--html=try.html", "--", "sh", "-c",
             CONTROLLER, TREE / ".stopgap/example-controllers"],
            cwd=cls.directory, text=True, check=False, capture_output=True)
        assert run.returncode == 1, run.stdout + run.stderr
        cls.bug, = json.loads((cls.directory / "try.json").read_text())["causes"]
        cls.browser = browser.start()
        cls.addClassCleanup(cls.browser.quit)

    def setUp(self):
        self.browser.get("about:blank")
        self.browser.get(f"file://{self.directory}/try.html")

    def tearDown(self):
        self.assertEqual(self.browser.get_log("browser"), [])

    def texts(self, selector):
        return [one.text for one in self.browser.find_elements("css selector", selector)]

    def test_the_page_opens_at_the_fault_and_shows_both_runs(self):
        reference, failing = self.texts(".row[aria-selected=true] > *")
        self.assertEqual((CREATE in reference, "crashes" in reference), (True, False))
        self.assertEqual((CREATE in failing, "crashes" in failing), (True, True))
        self.assertTrue(any(CREATE in text for text in self.texts(".row > .only")))
        self.assertIn("Job default/backup-*2 exists only in the failing run",
                      self.texts(".pane")[0])
        for pane in self.texts(".panes .pane"):
            for part in ("Job default/backup-* is created", "using <redacted>", "earlier lines"):
                self.assertIn(part, pane)

    def test_a_step_shows_the_log_that_follows_it(self):
        last = self.browser.execute_script("""
            const cause = structuredClone(findings[0]), steps = cause.comparison.failing;
            for (const step of steps) step.log = step === steps.at(-1) ? ["an error"] : [];
            showComparison(cause);
            return steps.length - 1;""")
        self.assertIn(f"until step {last}\nan error", self.texts(".panes .pane")[0])

    def test_the_failing_runs_value_has_the_colour_of_an_error(self):
        colours = self.browser.execute_script("""
            const cause = structuredClone(findings[0]);
            cause.comparison.state = [{fields: [{before: "right", after: "wrong"}], object: "A"}];
            showComparison(cause);
            const colour = selector => getComputedStyle(document.querySelector(selector)).color;
            document.body.appendChild(document.createElement("i")).style.color = "var(--bad)";
            return [".diff del", ".diff ins", "body > i"].map(colour);""")
        self.assertEqual([colour == colours[2] for colour in colours[:2]], [False, True])

    def test_every_step_has_a_panel(self):
        self.assertEqual(self.texts("#step-0"), [])
        self.browser.find_element("id", "unfold").click()
        self.browser.find_element("id", "step-0").click()
        for row in range(len(self.bug["comparison"]["rows"])):
            self.assertTrue(self.browser.current_url.endswith(f"#cause-1/row-{row}"))
            self.assertRegex(self.texts(".panes")[0], r"run, step \d+")
            self.browser.switch_to.active_element.send_keys(Keys.ARROW_DOWN)

    def test_the_matrix_marks_only_the_failing_faults(self):
        self.assertEqual(browser.matrix_cell(self.browser, CREATE, "lost-request").text, "✓ 1")
        cell = browser.matrix_cell(self.browser, CREATE, "crash")
        self.assertEqual(cell.text, "bug 1")
        cell.click()
        self.assertIn(self.bug["title"], self.texts("#matrix .pane")[0])

    def test_the_page_of_try_fits_a_phone(self):
        for width in (360, 1400):
            self.assertLessEqual(browser.page_width(self.browser, width), width)

    def test_saves_whole_logs_and_objects_without_secret_values(self):
        saved = self.directory / "schedules/1"
        for name, starts in (("1", 2), ("1.reference", 1)):
            lines = (saved / f"{name}.log").read_text().split("\n")
            self.assertEqual((lines.count("1"), lines.count("using <redacted>")), (starts, starts))
            objects = json.loads((saved / f"{name}.objects.json").read_text())["items"]
            self.assertEqual([one["kind"] for one in objects].count("Job"), starts)
            self.assertEqual([one["data"] for one in objects if one["kind"] == "Secret"],
                             [{"key": "<redacted>"}])
        for file in (*saved.iterdir(), *self.directory.glob("try.*")):
            self.assertNotRegex(file.read_text(), f"{PASSWORD}|{ENCODED}", file)

    def test_kubectl_sees_the_paused_step(self):
        step = [one["label"] for one in self.bug["comparison"]["failing"]].index(CREATE)
        with subprocess.Popen([STOPGAP, "replay", "schedules/1/1.schedule", "--trust",
                               f"--pause-at={step}"],
                              cwd=self.directory, text=True, stdout=subprocess.PIPE) as replay:
            try:
                output = ""
                while "Ctrl-C" not in output and (line := replay.stdout.readline()):
                    output += line
                self.assertIn(f"Paused after step {step} (controller: {CREATE[:-1]}", output)
                self.assertNotIn(PASSWORD, output)
                kubeconfig = re.search("KUBECONFIG=(.*)", output)[1]
                kubectl = [TREE / ".stopgap/kubectl/bin/kubectl", "--kubeconfig", kubeconfig,
                           "--cache-dir", self.directory / "cache", "get", "--output=name"]
                # The run ends with two Jobs and their Pods.
                self.assertRegex(subprocess.check_output([*kubectl, "tasks,jobs,pods"], text=True),
                                 r"^task\S*/backup\njob.batch/backup-\w+\n$")
                denied = subprocess.run([*kubectl, "--token=other", "jobs"], text=True, check=False,
                                        capture_output=True)
                self.assertIn("logged in", denied.stderr)
            finally:
                replay.send_signal(signal.SIGINT)
        self.assertEqual(replay.returncode, 1)
        self.assertFalse(os.path.exists(kubeconfig))


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    shared_sandboxes.start()
    subprocess.run([TREE / "tools/install", "kubectl"], check=True)
    cases.main()
