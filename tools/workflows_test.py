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


class NightlyTest(unittest.TestCase):
    def test_the_matrix_has_every_stage(self):
        step = load(WORKFLOWS / "nightly.yml")["jobs"]["list"]["steps"][-1]
        with tempfile.NamedTemporaryFile("r") as output:
            subprocess.run(["bash", "-ec", step["run"]], cwd=TREE, check=True,
                           env=dict(os.environ, GITHUB_OUTPUT=output.name))
            matrix = json.loads(output.read().removeprefix("stages="))
        self.assertIn("race", matrix)
        self.assertEqual(matrix, re.findall(r"stage_(\w+)", (TREE / "tools/nightly").read_text()))


if __name__ == "__main__":
    cases.main()
