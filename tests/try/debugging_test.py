"""Debugs a real campaign's finding with Chromium, the saved files and kubectl."""

import json
import os
import re
import signal
import subprocess
import types

import pytest

from support import TREE, browser, programs
from support.programs import running

pytestmark = [pytest.mark.installs("full-test"), pytest.mark.xdist_group("debugging")]

EXAMPLES = TREE / "examples/controllers"

PASSWORD, ENCODED = "correct-horse-battery", "Y29ycmVjdC1ob3JzZS1iYXR0ZXJ5"
SECRET = {"apiVersion": "v1", "kind": "Secret", "stringData": {"key": PASSWORD},
          "metadata": {"name": "login", "namespace": "default"}}
CONTROLLER = 'seq 100; echo "using $(cat key)"; exec "$0" random-name --with-bug'
CREATE = "create Job default/backup-*"


@pytest.fixture(scope="module")
def campaign(shared_sandbox, try_program, module_directory):
    """The `directory` and the only `bug` of a campaign."""
    directory = module_directory
    (directory / "secret.yaml").write_text(json.dumps(SECRET))
    (directory / "key").write_text(PASSWORD)
    run = subprocess.run(
        [try_program, "try", "--crds", EXAMPLES / "crds.yaml", "--apply", EXAMPLES / "task.yaml",
         "--apply=secret.yaml", "--json=try.json", "--html=try.html", "--", "sh", "-c",
         CONTROLLER, TREE / ".stopgap/example-controllers"],
        cwd=directory, text=True, check=False, capture_output=True)
    assert run.returncode == 1, run.stdout + run.stderr
    bug, = json.loads((directory / "try.json").read_text())["causes"]
    return types.SimpleNamespace(directory=directory, bug=bug)


@pytest.fixture
def page(chromium, campaign):
    """The campaign's report, which must log no error."""
    chromium.get("about:blank")
    chromium.get(f"file://{campaign.directory}/try.html")
    yield chromium
    assert chromium.get_log("browser") == []


def texts(page, selector):
    return [one.text for one in page.find_elements("css selector", selector)]


@pytest.mark.nightly
def test_the_page_opens_at_the_fault_and_shows_both_runs(page):
    reference, failing = texts(page, ".row[aria-selected=true] > *")
    assert (CREATE in reference, "crashes" in reference) == (True, False)
    assert (CREATE in failing, "crashes" in failing) == (True, True)
    assert any(CREATE in text for text in texts(page, ".row > .only"))
    assert "Job default/backup-*2 exists only in the failing run" in texts(page, ".pane")[0]
    for pane in texts(page, ".panes .pane"):
        assert "Job default/backup-* is created" in pane


@pytest.mark.nightly
def test_the_failing_runs_value_has_the_colour_of_an_error(page):
    colours = page.execute_script("""
            const cause = structuredClone(findings[0]);
            cause.comparison.state = [{fields: [{before: "right", after: "wrong"}], object: "A"}];
            showComparison(cause);
            const colour = selector => getComputedStyle(document.querySelector(selector)).color;
            document.body.appendChild(document.createElement("i")).style.color = "var(--bad)";
            return [".diff del", ".diff ins", "body > i"].map(colour);""")
    assert [colour == colours[2] for colour in colours[:2]] == [False, True]


@pytest.mark.nightly
def test_equal_steps_are_folded_until_one_is_selected(page):
    page.execute_script("""
            const runs = findings[0].comparison, end = runs.rows.at(-1);
            runs.rows.push(...Array(6).fill({reference: 0, failing: 0}), {...end, reference: -1});
            choose("cause-1", runs.rows.length - 1);""")
    before = len(texts(page, ".row"))
    button = page.find_elements("css selector", ".fold button")[-1]
    hidden = int(re.fullmatch(r"Show (\d+) equal steps", button.text)[1])
    button.click()
    assert (hidden >= 4, len(texts(page, ".row"))) == (True, before + hidden)


@pytest.mark.nightly
def test_a_step_that_does_something_else_is_never_folded(page):
    twice, = (text for text in texts(page, ".row > .unlike") if text.count("create Pod") == 2)
    assert "create Pod default/backup-*-*, create Pod default/backup-*2-*" in twice or (
        "create Pod default/backup-*2-*, create Pod default/backup-*-*" in twice)


@pytest.mark.nightly
def test_each_job_has_one_name_in_all_steps(page, campaign):
    failing = campaign.bug["comparison"]["failing"]
    rows = [row["failing"] for row in campaign.bug["comparison"]["rows"]]
    second = [step["label"] for step in failing].index(CREATE + "2 (in Reconcile)")
    page.execute_script(f"choose('cause-1', {rows.index(second)})")
    assert CREATE + "2" in texts(page, ".row[aria-selected=true]")[0]
    assert "Job default/backup-*2 is created" in texts(page, ".panes")[0]
    page.switch_to.active_element.send_keys(browser.ARROW_DOWN)
    in_failing, in_reference = texts(page, ".panes .pane")
    assert re.search(r'status.job not set "backup-\*2"', in_failing), in_failing
    assert re.search(r'status.job not set "backup-\*"', in_reference), in_reference
    assert "*2 is the second object" in texts(page, "#cause")[0]


@pytest.mark.nightly
def test_the_matrix_keeps_its_names_and_counts_the_hidden_columns(page):
    browser.page_width(page, 390)
    more, name = (page.find_element("css selector", f"#matrix {one}")
                  for one in (".more", "tbody th"))
    programs.wait_until(lambda: "more column" in more.text)
    left = name.location["x"]
    page.execute_script("document.querySelector('#matrix .scroll').scrollLeft = 1e6")
    programs.wait_until(lambda: "more column" not in more.text)
    assert name.location["x"] == left
    browser.page_width(page, 1400)


@pytest.mark.nightly
def test_a_phone_shows_each_row_with_its_panes(page, campaign):
    browser.page_width(page, 390)
    page.execute_script("choose('cause-1', 0)")
    for _ in campaign.bug["comparison"]["rows"]:
        assert browser.shows_step_with_panes(page), page.current_url
        page.switch_to.active_element.send_keys(browser.ARROW_DOWN)
    browser.page_width(page, 1400)


@pytest.mark.nightly
def test_the_matrix_begins_with_the_faults_that_fail(page):
    page.execute_script("""
        data.matrix.faults.sort((a, b) => (b === 'lost-request') - (a === 'lost-request'));
        $('matrix').replaceChildren();
        showMatrix()""")
    assert "bug 1" in texts(page, "#matrix tbody td:first-of-type")
    page.refresh()


@pytest.mark.nightly
def test_the_filter_of_checks_ignores_case(page):
    page.find_element("css selector", "#checks summary").click()
    page.find_element("css selector", "#checks input").send_keys("job")
    shown = texts(page, "#checks tbody tr:not([hidden])")
    assert shown and all("job" in row.lower() for row in shown)
    assert any("create Job" in row for row in shown)


@pytest.mark.nightly
def test_every_step_has_a_panel(page, campaign):
    page.execute_script("choose('cause-1', 0)")
    for row in range(len(campaign.bug["comparison"]["rows"])):
        assert page.current_url.endswith(f"#cause-1/row-{row}")
        assert re.search(r"run, step \d+", texts(page, ".panes")[0])
        page.switch_to.active_element.send_keys(browser.ARROW_DOWN)


@pytest.mark.nightly(stage="try")
def test_the_matrix_marks_only_the_failing_faults(page, campaign):
    assert browser.matrix_cell(page, CREATE, "lost-request").text == "✓ 1"
    cell = browser.matrix_cell(page, CREATE, "crash")
    assert cell.text == "bug 1"
    cell.click()
    assert campaign.bug["title"] in texts(page, "#matrix .pane")[0]


@pytest.mark.nightly
def test_the_page_of_try_fits_a_phone(page):
    for width in (360, 1400):
        assert browser.page_width(page, width) <= width


def test_saves_no_secret_value_and_no_whole_object(campaign):
    saved = campaign.directory / "schedules/1"
    assert list(saved.glob("*.objects.json")) == []
    for file in (*saved.iterdir(), *campaign.directory.glob("try.*")):
        assert not re.search(f"{PASSWORD}|{ENCODED}", file.read_text()), file


def test_a_replay_shows_the_whole_log_without_secret_values(campaign, try_program):
    run = subprocess.run([try_program, "replay", "schedules/1/1.schedule", "--trust", "--all"],
                         cwd=campaign.directory, text=True, check=False, capture_output=True)
    lines = run.stdout.split("\n")
    assert (lines.count("1"), lines.count("using <redacted>")) == (2, 2)


def test_kubectl_sees_the_paused_step(campaign, try_program):
    step = [one["label"] for one in campaign.bug["comparison"]["failing"]].index(
        CREATE + " (in Reconcile)")
    with running([try_program, "replay", "schedules/1/1.schedule", "--trust",
                  f"--pause-at={step}"],
                 cwd=campaign.directory, text=True, stdout=subprocess.PIPE) as replay:
        try:
            output = ""
            while "Ctrl-C" not in output and (line := replay.stdout.readline()):
                output += line
            assert f"Paused after step {step} (controller: {CREATE[:-1]}" in output
            assert PASSWORD not in output
            kubeconfig = re.search("KUBECONFIG=(.*)", output)[1]
            kubectl = [TREE / ".stopgap/kubectl/bin/kubectl", "--kubeconfig", kubeconfig,
                       "--cache-dir", campaign.directory / "cache", "get", "--output=name"]
            # The run ends with two Jobs and their Pods.
            assert re.search(
                r"^task\S*/backup\njob.batch/backup-\w+\n$",
                subprocess.check_output([*kubectl, "tasks,jobs,pods"], text=True))
            # Anybody can derive the key that signs this token.
            signed = subprocess.check_output([*kubectl[:-2], "create", "token", "default"],
                                             text=True).strip()
            for token in ("other", signed):
                denied = subprocess.run([*kubectl, f"--token={token}", "jobs"], text=True,
                                        check=False, capture_output=True)
                assert "logged in" in denied.stderr
        finally:
            replay.send_signal(signal.SIGINT)
    assert replay.returncode == 1
    assert not os.path.exists(kubeconfig)
