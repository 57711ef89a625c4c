"""Tests the gate's report files with the tools that consume them.

JUnit is read by junitparser, SARIF by sarif-tools and HTML by Chromium.
"""

import json
import os
import re
import signal
import subprocess
import time
import types
from xml.etree import ElementTree

import pytest

from support import TREE, browser
from support.programs import Program, running

pytestmark = [pytest.mark.installs("full-test"), pytest.mark.xdist_group("report_files")]

# A dispatch bug that both scenarios detect.
FAILING = ["gate", "schema-always", "migration-always", "--exchange", "mark,create", "--quiet"]


@pytest.fixture(scope="module")
def failing(gate_program, module_directory):
    """The `directory` with every file of one gate that fails on GitHub, and its `output`."""
    gate = Program(gate_program, module_directory, STOPGAP_CALLED="./stopgap")
    run = gate.call(*FAILING, "--json", "gate.json", "--junit", "gate.xml", "--sarif", "gate.sarif",
                    "--summary", "gate.md", "--html", "gate.html", GITHUB_ACTIONS="true")
    return types.SimpleNamespace(directory=module_directory, output=run.stdout)


@pytest.fixture
def page(chromium, failing):
    chromium.get("about:blank")
    chromium.get(f"file://{failing.directory}/gate.html")
    return chromium


class TestFiles:
    def title(self, failing):
        cause, = json.loads((failing.directory / "gate.json").read_text())["causes"]
        assert "Job" in cause["title"]
        return cause["title"]

    def test_junit_has_a_case_for_each_scenario(self, failing):
        import junitparser

        xml = junitparser.JUnitXml.fromfile(str(failing.directory / "gate.xml"))
        failed = {case.name: case.result[0] for suite in xml for case in suite if case.result}
        assert set(failed) == {"schema-always", "migration-always"}
        assert (xml.tests, xml.failures, xml.errors) == (3, 2, 0)
        assert failed["schema-always"].message == self.title(failing)

    def test_sarif_names_the_line(self, failing):
        from sarif import loader

        file = loader.load_sarif_file(str(failing.directory / "gate.sarif"))
        records = file.get_records()
        assert len(records) == 1, records
        assert records[0]["Location"] == "lifecycle/dispatch/driver.cc"
        assert records[0]["Severity"] == "error"
        with open(os.path.join(TREE, records[0]["Location"]), encoding="utf-8") as source:
            line = source.read().split("\n")[records[0]["Line"] - 1]
        assert "Create" in line

    def test_annotates_only_on_github(self, failing, gate):
        annotations = [line for line in failing.output.split("\n") if line.startswith("::error ")]
        assert len([one for one in annotations if "file=lifecycle/" in one]) == 1
        assert "::error" not in gate.call(*FAILING, GITHUB_ACTIONS="").stdout

    def test_a_shard_leaves_annotations_to_merge(self, gate):
        part = gate.call(*FAILING, "--shard", "1/1", "--json", "part.json",
                         GITHUB_ACTIONS="true")
        assert (part.returncode, part.stdout.count("::error")) == (1, 0), part.stderr
        whole = gate.call("merge", "part.json", GITHUB_ACTIONS="true")
        assert "::error file=lifecycle/" in whole.stdout

    def test_the_summary_and_junit_have_the_words_of_the_terminal(self, failing):
        import junitparser

        terminal = failing.output.partition("::error")[0]
        assert terminal.startswith(f"VIOLATION 1  {self.title(failing)}")
        summary = (failing.directory / "gate.md").read_text()
        assert terminal in summary
        assert len(summary.split()) <= len(terminal.split()) + 20, summary
        suite, *_ = junitparser.JUnitXml.fromfile(str(failing.directory / "gate.xml"))
        case, = suite
        verdict = ElementTree.parse(failing.directory / "gate.xml").find(".//system-out").text
        assert f"{case.result[0].text}\n{verdict}" == terminal

    def test_junit_has_only_the_attributes_that_jenkins_allows(self, failing):
        # See junit-10.xsd of Jenkins's xUnit plugin.
        counts = {"name", "tests", "failures", "errors", "time"}
        allowed = {"testsuites": counts, "testsuite": counts | {"skipped"}, "system-out": set(),
                   "testcase": {"name", "classname", "time"}, "failure": {"type", "message"}}
        for element in ElementTree.parse(failing.directory / "gate.xml").iter():
            assert set(element.attrib) <= allowed[element.tag], element.tag

    def test_a_violation_outranks_a_write_error(self, gate):
        run = gate.call(*FAILING, "--junit", "/dev/full")
        assert run.returncode == 1, run.stderr
        assert "/dev/full: cannot be written: No space left on device" in run.stderr


class TestInterrupt:
    def test_reports_partial_results(self, gate_program, directory):
        import junitparser

        # With --fail-fast a shallow search comes first, so a result is there soon.
        with running(
                [gate_program, "gate", "--junit", "gate.xml", "--verbose", "--fail-fast"],
                cwd=directory, env=dict(os.environ, STOPGAP_ROOT=TREE), text=True,
                stdout=subprocess.PIPE) as gate:
            for line in gate.stdout:
                if "readable" in line:
                    break
            for _ in range(2):  # `timeout` signals the process, and then its group.
                gate.send_signal(signal.SIGTERM)
                time.sleep(0.002)
            output = gate.stdout.read()
            assert gate.wait() == 3, output
        assert "not explored because the run was interrupted" in output
        xml = junitparser.JUnitXml.fromfile(os.path.join(directory, "gate.xml"))
        assert xml.errors > 100
        assert xml.tests > xml.errors


class TestPage:
    """The page, offline, with a keyboard and nothing else."""

    def press(self, page, *keys):
        for key in keys:
            page.switch_to.active_element.send_keys(key)

    def address(self, page):
        return page.current_url.partition("#")[2]

    def test_is_small_and_self_contained(self, page, failing):
        assert (failing.directory / "gate.html").stat().st_size < 5_000_000
        assert page.get_log("browser") == []
        asked = [json.loads(entry["message"])["message"] for entry in
                 page.get_log("performance")]
        urls = {one["params"]["request"]["url"].partition("#")[0] for one in asked
                if one["method"] == "Network.requestWillBeSent"}
        assert {url for url in urls if not url.startswith("file://")} == set()
        assert browser.load_cpu_seconds(page) < 1

    @pytest.mark.nightly
    def test_keys_choose_a_step_and_the_address_names_it(self, page):
        page.execute_script("location.hash = '#cause-1/step-0'")
        time.sleep(0.2)
        self.press(page, browser.ARROW_DOWN, browser.ARROW_DOWN)
        assert self.address(page) == "cause-1/step-2"
        assert "Stored after step 2" in page.page_source
        self.press(page, browser.ARROW_UP)
        assert self.address(page) == "cause-1/step-1"

    @pytest.mark.nightly
    def test_keys_work_after_a_click_on_a_button(self, page):
        page.execute_script("choose('cause-1', 0, false)")
        page.find_element("xpath", "//button[starts-with(., 'Copy')]").click()
        self.press(page, browser.ARROW_DOWN)
        assert self.address(page) == "cause-1/step-1"

    @pytest.mark.nightly
    def test_keys_scroll_after_the_jump_to_the_matrix(self, page):
        page.execute_script("choose('cause-1', 0, false)")
        page.find_element("css selector", "#to-matrix button").click()
        self.press(page, browser.ARROW_DOWN)
        assert self.address(page) == "cause-1/step-0"

    def test_the_details_agree_with_the_headline_and_the_run(self, gate, chromium):
        gate.report(1, "gate schema-job-deleted --exchange mark,create --html r.html")
        chromium.get(f"file://{gate.directory}/r.html#cause-1/step-3")
        stops = [one.text for one in chromium.find_elements("css selector", "button.stop")]
        taken = next(at for at, stop in enumerate(stops) if "violation 1" in stop)
        assert stops[taken + 1:]
        for at, stop in enumerate(stops):
            assert ("not reached in this run" in stop) == (at > taken)
        chromium.find_element("css selector", "#checks summary").click()
        assert "had already been applied" in chromium.find_element("id", "checks").text

    @pytest.mark.nightly
    def test_a_phone_shows_all_guarantees(self, gate, chromium):
        gate.report(0, "gate schema-always --faults-max 1 --html r.html")
        browser.page_width(chromium, 390)
        chromium.get(f"file://{gate.directory}/r.html")
        assert chromium.execute_script("""
            const table = document.querySelector('#guarantees .scroll');
            return table.scrollHeight <= table.clientHeight""")
        browser.page_width(chromium, 1400)

    @pytest.mark.nightly
    def test_a_link_and_a_key_bring_the_step_into_view(self, gate, chromium):
        def is_in_view():
            return chromium.execute_script("""
                const box = document.querySelector('[aria-selected=true]').getBoundingClientRect();
                return box.bottom > 0 && box.top < innerHeight""")

        gate.report(1, "gate schema-job-deleted --exchange mark,create --html r.html")
        browser.page_width(chromium, 390)
        chromium.get(f"file://{gate.directory}/r.html")
        assert not is_in_view()
        self.press(chromium, browser.ARROW_DOWN)
        assert is_in_view()
        chromium.get("about:blank")
        chromium.get(f"file://{gate.directory}/r.html#cause-1/step-3")
        assert is_in_view()
        browser.page_width(chromium, 1400)

    @pytest.mark.nightly
    def test_a_phone_shows_each_step_with_its_panes(self, gate, chromium):
        gate.report(1, "gate schema-job-deleted --exchange mark,create --html r.html")
        browser.page_width(chromium, 390)
        chromium.get(f"file://{gate.directory}/r.html#cause-1/step-0")
        for key in [browser.ARROW_DOWN] * 10 + [browser.ARROW_UP] * 10:
            self.press(chromium, key)
            assert browser.shows_step_with_panes(chromium), self.address(chromium)
        browser.page_width(chromium, 1400)

    @pytest.mark.nightly
    def test_a_step_and_its_crash_points_use_the_same_words(self, gate, chromium):
        gate.report(1, "gate schema-job-deleted --exchange mark,create --html r.html")
        chromium.get(f"file://{gate.directory}/r.html")
        for step, does in ((1, "takes the Lease"), (3, "renews the Lease")):
            chromium.execute_script(f"choose('cause-1', {step})")
            assert does in chromium.find_element("id", f"step-{step}").text
            assert does in chromium.find_element("css selector", "button.stop").text

    @pytest.mark.nightly
    def test_the_ground_truth_shows_repeated_sql(self, gate, chromium):
        gate.report(1, "gate schema-job-deleted --exchange mark,create --html r.html")
        chromium.get(f"file://{gate.directory}/r.html")
        for step, is_repeated in ((9, False), (10, True)):
            chromium.execute_script(f"choose('cause-1', {step})")
            truth = chromium.find_elements("css selector", ".panes .pane")[1].text
            assert ("SQL was repeated" in truth) == is_repeated, truth

    @pytest.mark.parametrize("code, flags, altered, meaning", [
        (1, "--exchange mark,create", "the steps mark and create were exchanged", "has failed"),
        (0, "--drop-assumption clocks-agree", "clocks-agree was dropped", "has passed"),
        (0, "", "", "has passed")])
    @pytest.mark.nightly
    def test_says_what_was_altered_and_what_the_verdict_means(self, gate, chromium, code, flags,
                                                              altered, meaning):
        gate.report(code, f"gate schema-always --faults-max 1 {flags} --html r.html")
        chromium.get(f"file://{gate.directory}/r.html")
        shown = chromium.find_element("id", "altered").text
        assert altered in shown and bool(shown) == bool(altered)
        assert meaning in chromium.find_element("id", "meaning").text

    @pytest.mark.nightly
    def test_marks_the_violation(self, page):
        assert page.find_elements("css selector", ".row.violation")

    @pytest.mark.nightly
    def test_the_matrix_marks_the_stop_of_the_violation(self, page):
        assert browser.matrix_cell(page, "job-created", "stop after").text == "violation 1"
        assert re.search(r"^\? \d+$", browser.matrix_cell(page, "job-created", "stop before").text)

    @pytest.mark.nightly
    def test_the_step_and_the_matrix_agree_on_the_stop(self, page):
        stops = {one.text: one.value_of_css_property("border-left-color")
                 for one in page.find_elements("css selector", "button.stop")}
        failed = browser.matrix_cell(page, "job-created", "stop after")
        assert stops.get("right after it creates the Job (violation 1)") == (
            failed.value_of_css_property("color")), stops
        # The matrix passes no stop of a failed scenario, so the step has only red and grey ones.
        grey = page.find_element("css selector", ".pane").value_of_css_property("border-left-color")
        assert set(stops.values()) <= {failed.value_of_css_property("color"), grey}, stops

    @pytest.mark.nightly
    def test_tells_the_story_of_the_text(self, page, failing):
        story = " ".join(failing.output.split())
        shown = [one.text for one in page.find_elements("css selector", ".row .injected")]
        violations = [one.text for one in page.find_elements("css selector", ".row .message")]
        assert [f"FAULT {fault}" in story for fault in shown] == [True], (shown, story)
        assert [one.replace("violation:", "VIOLATION") in story for one in violations] == [True], (
            violations, story)

    @pytest.mark.nightly
    def test_an_expected_error_is_not_red(self, gate, chromium):
        gate.report(1, "gate schema-always --exchange mark,create --faults-max 1 --html r.html")
        chromium.get(f"file://{gate.directory}/r.html")
        error, = chromium.find_elements(
            "xpath", "//*[@role='option']//div[contains(text(), 'already exists')]")
        red = chromium.find_element("css selector", ".row .message").value_of_css_property("color")
        assert error.value_of_css_property("color") != red

    @pytest.mark.nightly
    def test_the_matrix_counts_api_faults(self, page):
        assert re.search(r"^\? \d+$", browser.matrix_cell(page, "dispatch-mark", "conflict").text)

    @pytest.mark.nightly
    def test_says_what_a_guarantee_depends_on(self, gate, chromium):
        gate.report(0, "gate schema-second-pod --html r.html")
        chromium.get(f"file://{gate.directory}/r.html")
        text = chromium.find_element("id", "guarantees").text
        assert re.search(r"holds no SQL is applied twice .*job-runs-once \(\d+ excused\)", text)

    @pytest.mark.nightly
    def test_shows_masked_fields(self, page, failing):
        with open(failing.directory / "gate.html", encoding="utf-8") as file:
            text = file.read().replace(
                'id="data">{', 'id="data">{"masked_fields":[{"object":"Secret","field":"data.a"}],')
        masked = failing.directory / "masked.html"
        with open(masked, "w", encoding="utf-8") as file:
            file.write(text)
        page.get(f"file://{masked}")
        assert "Secret data.a" in page.find_element("id", "notices").text

    @pytest.mark.nightly
    def test_fits_a_phone(self, page):
        for width in (360, 1400):
            assert browser.page_width(page, width) <= width
