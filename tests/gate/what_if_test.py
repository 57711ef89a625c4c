"""Runs the checked-in what-if scripts, which are the examples of the lifecycle."""

import re
import shutil

import pytest

from support import TREE

pytestmark = pytest.mark.quick

SCRIPTS = "scenarios/what_if"
SCENARIOS = sorted(file.stem for file in (TREE / SCRIPTS).glob("*.textproto"))


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_what_if_scripts_hold(gate, scenario):
    done = gate.call("gate", scenario, "--quick")
    if done.returncode != 0:
        pytest.fail(done.stdout + done.stderr, pytrace=False)


def test_a_failing_script_prints_its_line_and_both_values(gate, directory):
    shutil.copytree(TREE / "scenarios", directory / "scenarios",
                    ignore=shutil.ignore_patterns("*.scripts"))
    (directory / SCRIPTS / "migration/wrong.scripts").write_text(
        'what_if {\n'
        '  rule: "claim-by-phase" before: "claim-written Verify"\n'
        '  script: "pass; claim.type == Verify"\n'
        '  script: "pass; claim.type == Apply"\n'
        '}\n')
    # With --quick, the gate would go on to search for a harm.
    printed = gate.report(4, "gate migration-full-spec-from-start", directory)
    assert re.findall(r"the what-if script at (\S+)", printed) == [
        f"{SCRIPTS}/migration/wrong.scripts:4"]
    assert re.search(r"expected +claim.type == Apply\n +actual +claim.type is Verify\n", printed)
