#!/usr/bin/python3
"""Tests the action, our workflows and the examples in docs/ci/.

The schemas are those bundled with check-jsonschema. tools/job_test.py runs the Indexed Job.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import jsonschema
import yaml

TREE = pathlib.Path(__file__).resolve().parent.parent
SCHEMAS = TREE / ".stopgap/readers/check_jsonschema/builtin_schemas/vendor"
WORKFLOWS = TREE / ".github/workflows"
sys.dont_write_bytecode = True
import cases  # noqa: E402


def load(path):
    # YAML 1.1 takes the key `on` for True.
    return {"on" if key is True else key: value
            for key, value in yaml.safe_load(path.read_text()).items()}


def validate(document, schema):
    jsonschema.validate(document, json.loads((SCHEMAS / f"{schema}.json").read_text()))


class SchemaTest(unittest.TestCase):
    def test_every_file_matches_its_schema(self):
        for path, schema in ((TREE / "action.yml", "github-actions"),
                             (TREE / "docs/ci/gitlab.yml", "gitlab-ci"),
                             (TREE / "docs/ci/github.yml", "github-workflows"),
                             *((path, "github-workflows") for path in WORKFLOWS.iterdir())):
            with self.subTest(path.name):
                validate(load(path), schema)

    def test_a_misspelled_key_is_rejected(self):
        workflow = load(TREE / "docs/ci/github.yml")
        workflow["jobs"]["crash-test"]["timeout"] = 15
        self.assertRaises(jsonschema.ValidationError, validate, workflow, "github-workflows")


class RecipeTest(unittest.TestCase):
    def test_all_examples_have_the_same_limit_and_a_nightly_campaign(self):
        for name in ("ci/github.yml", "ci/gitlab.yml", "ci/job.yml", "try/ci.md",
                     "try/tutorial.md"):
            text = (TREE / "docs" / name).read_text()
            self.assertEqual(set(re.findall(r"--max-runs (\d+)", text)), {"60"}, name)
        self.assertIn("schedule", load(TREE / "docs/ci/github.yml")["on"])
        self.assertIn({"if": '$CI_PIPELINE_SOURCE == "schedule"'},
                      load(TREE / "docs/ci/gitlab.yml")["crash-test"]["rules"])


class WithoutReleaseTest(unittest.TestCase):
    """Runs the examples' scripts, with stand-ins for the programs that build the archive."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def shell(self, script, programs, **variables):
        for name, text in programs.items():
            (self.root / name).write_text("#!/bin/sh\n" + text)
            (self.root / name).chmod(0o755)
        subprocess.run(["bash", "-ec", script], cwd=self.root, check=True, env={
            "PATH": f"{self.root}:{os.environ['PATH']}", "TMPDIR": self.root, **variables})

    def test_the_action_builds_the_archive_at_a_commit(self):
        steps = {step.get("id"): step for step in load(TREE / "action.yml")["runs"]["steps"]}
        docker = 'mkdir top; echo "$@" >top/stopgap; tar -czf stopgap.tar.gz top'
        self.shell(steps["archive"]["run"], {"docker": docker}, REF="1a2b3c", RUNNER_TEMP=".")
        self.assertIn("tools/package /out/stopgap.tar.gz",
                      (self.root / "stopgap/stopgap").read_text())

    def test_gitlab_builds_the_archive_once(self):
        script, = load(TREE / "docs/ci/gitlab.yml")["crash-test"]["before_script"]
        for _ in range(2):
            self.shell(script, {"git": '[ $1 != clone ] || install -D package "$4/tools/package"',
                                "package": 'echo built >>"$1"'})
        self.assertEqual((self.root / ".cache/stopgap.tar.gz").read_text(), "built\n")


class NightlyTest(unittest.TestCase):
    def test_the_matrix_has_every_stage(self):
        step = load(WORKFLOWS / "nightly.yml")["jobs"]["list"]["steps"][-1]
        with tempfile.NamedTemporaryFile("r") as output:
            subprocess.run(["bash", "-ec", step["run"]], cwd=TREE, check=True,
                           env=dict(os.environ, GITHUB_OUTPUT=output.name))
            matrix = json.loads(output.read().removeprefix("stages="))
        self.assertIn("race", matrix)
        self.assertEqual(matrix, re.findall(r"stage_(\w+)", (TREE / "tools/nightly").read_text()))


class PullRequestTest(unittest.TestCase):
    def commands_of(self, *parts):
        """Returns the commands that .ci/run executes, in a tree in which they only print."""
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (".ci/run", "stopgap", "tools/test"):
            (tree / name).parent.mkdir(exist_ok=True)
            (tree / name).write_text((TREE / name).read_text() if name == ".ci/run" else
                                     f'#!/bin/sh\necho {name} "$@" >>commands\n')
            (tree / name).chmod(0o755)
        subprocess.run([tree / ".ci/run", *parts], check=True)
        return (tree / "commands").read_text().splitlines()

    def test_the_jobs_together_run_every_check(self):
        job = load(WORKFLOWS / "pull-request.yml")["jobs"]["test"]
        in_jobs = self.commands_of(*job["strategy"]["matrix"]["part"])
        self.assertEqual(set(self.commands_of()) - set(in_jobs), {"tools/test --full"})
        words = " ".join(in_jobs).split()
        excluded = {word[1:] for word in words if word.startswith("-//")}
        self.assertEqual({word for word in words if word.startswith("//")}, {"//...", *excluded})


if __name__ == "__main__":
    cases.main()
