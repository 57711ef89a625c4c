"""Tests the action, our workflows and the examples in docs/ci/.

The schemas are those bundled with check-jsonschema. tests/try/job_test.py runs the Indexed Job.
"""

import json
import os
import re
import shutil
import subprocess
import tempfile

import pytest
import yaml

import select_tests
from support import TREE

SCHEMAS = TREE / ".stopgap/readers/check_jsonschema/builtin_schemas/vendor"
WORKFLOWS = TREE / ".github/workflows"


def load(path):
    # YAML 1.1 takes the key `on` for True.
    return {"on" if key is True else key: value
            for key, value in yaml.safe_load(path.read_text()).items()}


def validate(document, schema):
    import jsonschema

    jsonschema.validate(document, json.loads((SCHEMAS / f"{schema}.json").read_text()))


@pytest.mark.installs("full-test")
class TestSchema:
    @pytest.mark.parametrize("path, schema", (
        (TREE / "action.yml", "github-actions"),
        (TREE / "docs/ci/gitlab.yml", "gitlab-ci"),
        (TREE / "docs/ci/github.yml", "github-workflows"),
        *((path, "github-workflows") for path in sorted(WORKFLOWS.iterdir()))),
                             ids=os.path.basename)
    def test_every_file_matches_its_schema(self, path, schema):
        validate(load(path), schema)

    def test_a_misspelled_key_is_rejected(self):
        import jsonschema

        workflow = load(TREE / "docs/ci/github.yml")
        workflow["jobs"]["crash-test"]["timeout"] = 15
        with pytest.raises(jsonschema.ValidationError):
            validate(workflow, "github-workflows")


class TestRecipe:
    def test_all_examples_have_the_same_limit_and_a_nightly_campaign(self):
        for name in ("ci/github.yml", "ci/gitlab.yml", "ci/job.yml", "try/project.md",
                     "try/tutorial.md"):
            text = (TREE / "docs" / name).read_text()
            assert set(re.findall(r"--max-runs (\d+)", text)) == {"60"}, name
        assert "schedule" in load(TREE / "docs/ci/github.yml")["on"]
        assert {"if": '$CI_PIPELINE_SOURCE == "schedule"'} in load(TREE / "docs/ci/gitlab.yml")[
            "crash-test"]["rules"]


class TestWithoutRelease:
    """Runs the examples' scripts, with stand-ins for the programs that build the archive."""

    def shell(self, directory, script, programs, **variables):
        for name, text in programs.items():
            (directory / name).write_text("#!/bin/sh\n" + text)
            (directory / name).chmod(0o755)
        subprocess.run(["bash", "-ec", script], cwd=directory, check=True, env={
            "PATH": f"{directory}:{os.environ['PATH']}", "TMPDIR": directory, **variables})

    def test_the_action_builds_the_archive_at_a_commit(self, directory):
        steps = {step.get("id"): step for step in load(TREE / "action.yml")["runs"]["steps"]}
        docker = 'mkdir top; echo "$@" >top/stopgap; tar -czf stopgap.tar.gz top'
        self.shell(
            directory, steps["archive"]["run"], {"docker": docker}, REF="1a2b3c", RUNNER_TEMP=".")
        script = (directory / "stopgap/stopgap").read_text()
        assert "tools/release/package /out/stopgap.tar.gz" in script

    def test_gitlab_builds_the_archive_once(self, directory):
        script, = load(TREE / "docs/ci/gitlab.yml")["crash-test"]["before_script"]
        for _ in range(2):
            self.shell(
                directory, script,
                {
                    "git": '[ $1 != clone ] || install -D package "$4/tools/release/package"',
                    "package": 'echo built >>"$1"'})
        assert (directory / ".cache/stopgap.tar.gz").read_text() == "built\n"


class TestNightly:
    def test_the_matrix_has_every_stage(self):
        step = load(WORKFLOWS / "nightly.yml")["jobs"]["list"]["steps"][-1]
        with tempfile.NamedTemporaryFile("r") as output:
            subprocess.run(["bash", "-ec", step["run"]], cwd=TREE, check=True,
                           env=dict(os.environ, GITHUB_OUTPUT=output.name))
            matrix = json.loads(output.read().removeprefix("stages="))
        assert "race" in matrix
        assert matrix == re.findall(r"stage_(\w+)", (TREE / "tools/nightly").read_text())


class TestGateWorkflow:
    """Runs the scripts of its steps on two scenarios."""

    def run(self, directory, job, name, **variables):
        step, = (one for one in load(WORKFLOWS / "gate.yml")["jobs"][job]["steps"]
                 if one.get("id") == name)
        return subprocess.run(
            ["bash", "-ec", step["run"]], cwd=directory, text=True, check=False,
            capture_output=True, env=dict(os.environ, STOPGAP_ROOT=TREE, GITHUB_ACTIONS="true",
                                          GITHUB_STEP_SUMMARY="summary.md", **variables))

    @pytest.mark.parametrize("flags, code, summary", [
        ("", 0, "passed: every crash window is readable"),
        ("--exchange mark,create", 1, "--blame 1a2b3c4")], ids=["passes", "fails"])
    def test_only_the_merge_has_the_verdict(self, gate_program, directory, flags, code, summary):
        shutil.copy(gate_program, directory / "stopgap-gate")
        (directory / "git").write_text('#!/bin/sh\n[ $1 = rev-parse ] && echo 1a2b3c4\n')
        (directory / "git").chmod(0o755)
        for shard in "12":
            done = self.run(directory, "shard", "search", SHARD=shard, SHARDS="2",
                            FLAGS=f"schema-always migration-always --quick {flags}")
            assert done.returncode == 0, done.stderr
        merged = self.run(directory, "merge", "merge", PATH=f"{directory}:{os.environ['PATH']}")
        assert merged.returncode == code, merged.stderr
        assert summary in (directory / "summary.md").read_text()
        assert ("::error file=lifecycle/" in merged.stdout) == (code == 1), merged.stdout


class TestPresubmit:
    """Runs .ci/run in a tree whose commands only record their arguments."""

    def run(self, tree, *part, test_script="", lint_script=""):
        """Returns the CompletedProcess and the commands."""
        for name, script in (("stopgap", ""), ("tools/test", test_script),
                             ("tools/lint/new_files.py", lint_script)):
            (tree / name).parent.mkdir(exist_ok=True)
            (tree / name).write_text(f'#!/bin/bash\necho {name} "$@" >>commands\n{script}')
            (tree / name).chmod(0o755)
        shutil.copytree(TREE / ".ci", tree / ".ci", dirs_exist_ok=True)
        (tree / "commands").write_text("")
        run = subprocess.run([tree / ".ci/run", *part], text=True, check=False, capture_output=True)
        return run, (tree / "commands").read_text().splitlines()

    def test_the_jobs_together_run_every_check(self, directory):
        def checks(*part):
            for command in self.run(directory, *part)[1]:
                if command.startswith("tools/test --remaining"):
                    yield from command.split()[2:] or select_tests.AREAS
                else:
                    yield command

        jobs = load(WORKFLOWS / "pull-request.yml")["jobs"]
        tests = [one for part in jobs["test"]["strategy"]["matrix"]["part"] for one in checks(part)]
        gates = [f"stopgap gate {job['with'].get('flags', '')}".strip()
                 for job in jobs.values() if job.get("uses", "").endswith("/gate.yml")]
        assert sorted(tests + gates) == sorted(set(checks()))

    def test_the_gates_part_leaves_out_only_the_tests_of_try(self, directory):
        everything, part = self.run(directory)[1], self.run(directory, "gate")[1]
        assert set(everything) - set(part) == {"tools/test --remaining"}
        remaining, = (command for command in part if command.startswith("tools/test --remaining"))
        assert set(select_tests.AREAS) - set(remaining.split()) == {"try"}

    def test_the_part_of_try_leaves_out_only_the_gate(self, directory):
        command, linter = self.run(directory, "try")[1]
        assert linter == "tools/lint/new_files.py"
        assert command.startswith("tools/test --full ")
        assert set(select_tests.AREAS) - set(command.split()) == {"gate"}

    def test_it_ends_with_the_slowest_targets_and_one_total(self, directory):
        script = r'for n in {1..12}; do echo -e "t$n\t$n.5\t2\t0\t1"; done >>$STOPGAP_TEST_RESULTS'
        run, _ = self.run(directory, test_script=script)
        _, *slowest, total = run.stdout.splitlines()
        assert (len(slowest), slowest[0].split()) == (10, ["25", "s", "t12"])
        assert (run.returncode, total) == (0, "51 passed, 0 failed, 24 skipped")

    @pytest.mark.parametrize("script", [
        pytest.param("exit 2", id="set-up"),
        pytest.param(r'echo -e "t\t1\t0\t1\t0" >>$STOPGAP_TEST_RESULTS; exit 1', id="counted")])
    def test_each_failure_counts_once_and_stops_nothing(self, directory, script):
        run, _ = self.run(directory, test_script=script)
        assert (run.returncode, run.stdout.splitlines()[-1]) == (1, "3 passed, 2 failed")

    @pytest.mark.parametrize("part", [(), ("gate",), ("try",), ("new-files",)], ids=str)
    def test_a_finding_in_a_new_file_fails(self, directory, part):
        assert self.run(directory, *part)[0].returncode == 0
        assert self.run(directory, *part, lint_script="exit 1")[0].returncode == 1

    def test_an_unknown_part_runs_nothing(self, directory):
        run, commands = self.run(directory, "gates")
        assert (run.returncode, commands) == (2, [])
