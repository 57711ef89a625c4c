"""Tests tools/test with a fake Bazel and Go, and with the real pytest on a few small tests."""

import json
import pathlib
import re
import shutil

import pytest

from support import TREE

# The tier of each Bazel test.
TARGETS = {"//sim:clock_test": "quick", "//sim:long_test": "full", "//sim:endless_test": "nightly",
           "//try:plan_test": "quick"}
BAZEL = """\
echo "$*" >>"$LOG/queries"
[[ $* != *--output=xml* ]] || exec cat "$LOG/rules"
[[ $* != *--output=label* ]] || exec cat "$LOG/labels"
echo "$*" >>"$LOG/bazel"
cp "$LOG/events" "$(grep -oP 'event_json_file=\\K\\S+' <<<"$*")"
exit "$(cat "$LOG/exit_code")"
"""
TESTS_OF_TRY = """\
import pytest

@pytest.mark.quick
@pytest.mark.installs("sandbox")
def test_isolated(namespaces): pass

@pytest.mark.installs("full-test")
def test_large(): pass

@pytest.mark.go_package(path="try/sandbox")
def test_package(go_test): go_test()
"""
GO_PROGRAMS = ["sandbox", "example-controllers", "chart-renderer"]


@pytest.fixture(autouse=True)
def checkout(host):
    shutil.copytree(TREE / "tests/support", f"{host.clone}/tests/support")
    for name in ("pytest.ini", "tests/conftest.py", "tools/testing/run_tests.py",
                 "tools/testing/select_tests.py", "tools/testing/count_tests.py"):
        host.copy_from_tree(name)
    host.add_fake("debian-bazel", BAZEL)
    rules = "".join(f"""<rule class="cc_test" name="{label}">
        <list name="tags"><string value="{tier}"/></list>
        <list name="srcs"><label value="{label}.cc"/></list></rule>"""
                    for label, tier in TARGETS.items())
    host.write("rules", f'<query>{rules}<rule class="cc_binary" name="//sim:tool"/></query>')
    for label in TARGETS:
        host.write(f"clone{label.replace(':', '/')}.cc", "")
    host.write("clone/sim/clock_test.cc", "TEST(ClockTest, Ticks) {}\nTEST(ClockTest, Stops) {}")
    host.write("clone/try/sandbox/a_test.go", "func TestOpens(t *testing.T) {}")
    host.write("clone/tests/try/a_test.py", TESTS_OF_TRY)
    host.write("labels", "//sim:clock_test\n//sim:endless_test\n")
    fake_go(host, [])


def fake_go(host, events, exit_code=0):
    """Lets `go test` print the events, each an action, a test and its output."""
    host.write("go-events", "".join(
        json.dumps(dict(zip(("Action", "Test", "Output"), event))) + "\n" for event in events))
    host.add_fake("../clone/tools/go",
                  f'cd {host.tmp}; echo "$*" >>go\n'
                  f"[[ $1 != test ]] || {{ cat go-events; exit {exit_code}; }}")


def run_tests(host, *arguments, passes=True, exit_code=0, config=""):
    """Runs tools/test. Bazel reports one case that `passes`, or else none."""
    host.write("test.xml", '<testsuite><testcase name="a" status="run"/></testsuite>')
    output = {"name": "test.xml", "uri": f"file://{host.tmp}/test.xml"}
    event = {"id": {"testResult": {"label": "//sim:clock_test"}},
             "testResult": {"testActionOutput": [output], "status": "PASSED",
                            "testAttemptDurationMillis": "1500"}}
    host.write("events", json.dumps(event) + "\n" if passes else "")
    host.write("exit_code", str(exit_code))
    return host.run_script("tools/test", *arguments, config=config)


def ending(run):
    return run.returncode, run.out.splitlines()[-1]


def add_tests(host, text):
    host.write("clone/tests/gate/new_test.py", f"import os, time, pytest\n{text}\n")


class TestCounts:
    def test_the_last_line_counts_the_cases(self, host):
        host.variables["STOPGAP_TEST_RESULTS"] = f"{host.tmp}/results"
        assert ending(run_tests(host)) == (0, "1 passed, 0 failed")
        assert host.calls("results") == ["//sim:clock_test\t1.5\t1\t0\t0"]

    def test_a_failure_of_bazel_is_counted_and_returned(self, host):
        assert ending(run_tests(host, exit_code=1)) == (1, "1 passed, 1 failed")

    def test_fails_if_no_test_ran(self, host):
        assert ending(run_tests(host, passes=False)) == (1, "0 passed, 0 failed")

    @pytest.mark.parametrize("text", [
        pytest.param("def test_new(): assert False", id="assertion"),
        pytest.param("def test_new(): os._exit(0)", id="exit"),
        pytest.param("@pytest.mark.parametrize('n', [1, 2])\n"
                     "def test_new(n): os.kill(os.getpid(), 9)", id="killed-worker"),
        pytest.param("import absent", id="collection"),
        pytest.param("@pytest.mark.timeout(0.1)\ndef test_new(): time.sleep(60)", id="hang"),
        pytest.param("def test_new(gate_program): pass", id="unbuilt"),
        pytest.param("@pytest.mark.quick\n@pytest.mark.nightly\ndef test_new(): pass", id="tiers")])
    def test_a_python_test_that_does_not_pass_is_a_failure(self, host, text):
        host.write("clone/bazel-bin/gate/cli/stopgap-gate", "of an earlier build")
        add_tests(host, text)
        code, line = ending(run_tests(host, "test_new", "Ticks"))
        assert code == 1 and re.fullmatch("[01] passed, [12] failed", line)

    def test_a_failure_is_named_although_pytest_is_killed_later(self, host):
        add_tests(host, "@pytest.fixture\n"
                        "def kills_pytest():\n"
                        "    yield\n"
                        "    os.kill(os.getpid(), 9)\n"
                        "def test_new(kills_pytest): assert False")
        assert "failed: tests/gate/new_test.py::test_new" in run_tests(host, "test_new").out

    def test_a_go_package_counts_as_its_tests(self, host):
        events = [("pass", "TestA"), ("pass", "TestB"), ("skip", "TestC"), ("run", "TestD"),
                  ("output", "TestD", "belongs to the full tier"), ("skip", "TestD")]
        for code in (0, 1):
            fake_go(host, events, code)
            run = run_tests(host, "test_package")
            assert ending(run) == (code, f"2 passed, {code} failed, 1 skipped")

    def test_cases_that_need_denied_namespaces_are_skipped_and_counted(self, host):
        add_tests(host, "@pytest.fixture(scope='session')\n"
                        f"def fakes(): os.environ['PATH'] = '{host.tmp}/bin'\n"
                        "def test_new(fakes, namespaces): pass")
        for unshare, expected in (("[[ $1 == --user ]]", "2 passed, 0 failed"),
                                  ("echo denied >&2; false", "1 passed, 0 failed, 1 skipped")):
            host.add_fake("unshare", unshare)
            run = run_tests(host, "test_new", "Ticks")
            assert ending(run) == (0, expected)
            assert ("namespaces (denied)" in run.out) == ("skipped" in expected)

    def test_the_callers_variables_reach_no_test(self, host):
        host.variables.update(GITHUB_ACTIONS="true", STOPGAP_GATE="a", PYTEST_ADDOPTS="--wrong")
        add_tests(host, "def test_new(): assert not {'GITHUB_ACTIONS', 'STOPGAP_GATE'} & "
                        "set(os.environ)")
        assert ending(run_tests(host, "test_new")) == (0, "1 passed, 0 failed")


class TestSelection:
    def listed(self, host, *arguments):
        return run_tests(host, "--list", *arguments).out.split()[1::2]

    def test_by_default_the_full_tests_are_neither_built_nor_run(self, host):
        run_tests(host)
        assert host.calls("bazel")[-1].endswith(" --config=quick -- //sim:clock_test")

    def test_flags_reach_bazel_and_full_runs_every_test(self, host):
        run_tests(host, "--config=asan", "--full", "--test_filter=A*")
        assert host.calls("bazel")[-1].endswith(
            "=no --config=asan --test_filter=A* -- "
            "//try:plan_test //sim:clock_test //sim:long_test //sim:tool")

    def test_uses_the_configuration_of_the_launcher(self, host):
        run_tests(host, config="ci")
        assert " --config=quick --config=ci " in host.calls("bazel")[-1]

    def test_the_default_and_the_remaining_tests_are_all_and_none_runs_twice(self, host):
        both = self.listed(host) + self.listed(host, "--remaining")
        assert sorted(both) == sorted(self.listed(host, "--full"))

    def test_a_new_nightly_test_runs_in_its_stage_or_by_name(self, host):
        add_tests(host, "@pytest.mark.nightly\ndef test_new(): pass")
        new = "tests/gate/new_test.py::test_new"
        assert self.listed(host, "--nightly=tests") == ["//sim:endless_test", new]
        assert self.listed(host, "test_new") == [new]
        assert new not in self.listed(host, "--full")

    def test_a_name_selects_one_test_in_cpp_or_go(self, host):
        run_tests(host, "ClockTest.Ticks", "TestOpens")
        command, = host.calls("bazel")
        assert re.search(r"--test_filter=ClockTest.Ticks:\S+ -- //sim:clock_test$", command)
        assert "Stops" not in command
        assert host.calls("go")[-1].endswith(" -run=^(TestOpens)$")

    def test_targets_can_be_named_and_excluded(self, host):
        run_tests(host, "//sim/...", "-//sim/kube/...")
        assert "+ //sim/... - //sim/kube/..." in host.calls("queries")[1]
        assert host.calls("bazel")[-1].endswith("=no -- //sim:clock_test")

    @pytest.mark.parametrize("arguments", ["tyr", "Ticks Tick", "//docs/...", "--nightly=none",
                                           "--full --remaining"])
    def test_wrong_arguments_run_nothing(self, host, arguments):
        host.write("labels", "")
        assert (run_tests(host, *arguments.split()).returncode, host.calls("bazel")) == (2, [])

    def test_each_command_says_what_it_left_to_the_others(self, host):
        for arguments, others in (([], ["test try", "test --full"]),
                                  (["try"], ["test", "test --full"]), (["--full", "gate"], [])):
            assert re.findall(r"left to \./tools/(.*?):", run_tests(host, *arguments).out) == others


@pytest.mark.nightly
class TestSetUp:
    def test_by_default_only_apt_and_pytest_are_needed(self, host):
        run_tests(host)
        assert [call.rpartition("/")[2] for call in host.calls("pip")] == ["python.txt"]
        for program in ("conda", "go", "build_go"):
            assert host.calls(program) == [], program

    def test_try_has_its_own_suite_and_set_up(self, host):
        run_tests(host, "try")
        assert host.calls("bazel")[-1].endswith(" --config=quick -- //try:plan_test")
        assert host.calls("build_go") == GO_PROGRAMS

    def test_an_unreachable_registry_is_one_error_before_any_test(self, host):
        host.add_fake("../clone/tools/go", '[[ $1 == env ]] && echo https://mirror && exit\n'
                                           'yes "go: refused" | head -50; exit 1\n')
        run = run_tests(host, "try")
        assert (run.returncode, host.calls("bazel")) == (2, [])
        assert re.search("could not fetch .* from GOPROXY=https://mirror\n$", run.err)
        assert run.err.count("refused") <= 2, run.err

    def test_named_tests_get_the_sandbox_only_if_one_needs_set_up(self, host):
        run_tests(host, "//sim/...")
        assert host.calls("build_go") == []
        run_tests(host, "test_isolated")
        assert host.calls("build_go") == GO_PROGRAMS

    def test_full_installs_the_tools_that_render_bundles(self, host):
        run_tests(host, "--full")
        for tool in ("helm", "kustomize"):
            assert tool in " ".join(host.calls("conda"))

    def test_full_builds_the_go_programs_even_without_namespaces(self, host):
        host.add_fake("unshare", "false")
        run_tests(host, "--full")
        assert host.calls("build_go") == GO_PROGRAMS

    def test_only_full_installs_the_large_packages(self, host):
        host.add_fake("apt-get", 'echo "$*" >>"$LOG/apt-get"')
        host.write("missing", "chromium\nlibbenchmark-dev\nlibgtest-dev\npostgresql\n")
        quick = ["libbenchmark-dev", "libgtest-dev"]
        for arguments, expected in (([], quick), (["--full"], [*quick, "postgresql", "chromium"])):
            run_tests(host, *arguments)
            assert host.calls("apt-get")[-1].split("recommends ")[1].split() == expected
            assert pathlib.Path(host.clone, ".stopgap/kopf").exists() == bool(arguments)

    def test_named_tests_run_without_the_full_set_up(self, host):
        host.write("clone/third_party/conda.lock", "")
        host.write("os-release", 'ID=ubuntu\nVERSION_ID="24.04"\n')
        host.run_script("tools/install", "test")
        assert ending(run_tests(host, "//sim/...")) == (0, "1 passed, 0 failed")
        assert "/.stopgap/conda/" in host.calls("bazel")[-1]
