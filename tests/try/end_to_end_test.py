"""Runs the README's examples of `try` through the `stopgap` command."""

import os
import re
import subprocess

import pytest

from support import TREE
from support.programs import Program

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("sandbox")]


@pytest.fixture
def stopgap(stopgap_program, try_program, directory):
    return Program(stopgap_program, directory, STOPGAP_TRY=try_program)


def test_the_buggy_example_fails_and_is_replayed(stopgap):
    output = stopgap.assert_as_in_readme(1, "try --example")
    assert output.count("\n") <= 20
    assert "the faulted write" not in output  # It is the harmful one.
    assert "verdict: 1 bug; reproduced exactly" in stopgap.report(
        1, "replay schedules/latest/1.schedule --example=buggy")
    assert "1 saved finding is gone" in stopgap.report(
        0, "replay schedules/latest/1.schedule --example=fixed")


def test_denied_namespaces_are_reported_with_the_remedies(try_program, directory):
    # A user without a mapped ID can create no further namespaces.
    run = subprocess.run(["unshare", "--user", try_program, "try", "--example"], cwd=directory,
                         env=dict(os.environ, STOPGAP_ROOT=str(TREE)), text=True, check=False,
                         capture_output=True)
    assert run.returncode == 2, run.stdout + run.stderr
    assert re.search(r"(?s)restrict_unprivileged_userns=0.*--allow-host-network", run.stderr)


def test_the_fixed_example_passes_as_a_shard(stopgap):
    stopgap.report(3, "try --example fixed --shard 1/1 --json 1.json")  # No verdict yet.
    assert "verdict: no bugs" in stopgap.report(0, "merge 1.json")
