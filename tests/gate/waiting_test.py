"""Tests that the gate uses the machine, and answers before its search has ended."""

import json
import os
import shutil
import signal
import subprocess

import pytest

from support import TREE
from support.programs import running

# It breaks an invariant in the first states, and a search without a fault bound goes on for long.
ENDLESS_FAILURE = ["gate", "schema-race-with-manager", "--exchange=confirm,record",
                   "--faults-max=1000", "--states-max=100000000"]


def start(gate, arguments, **options):
    return running([gate.path, *arguments], cwd=gate.directory, text=True,
                   env={**os.environ, "STOPGAP_ROOT": TREE}, stdout=subprocess.PIPE,
                   stderr=subprocess.PIPE, **options)


def children_of(process):
    with open(f"/proc/{process.pid}/task/{process.pid}/children") as children:
        return children.read().split()


@pytest.mark.parametrize("cores", [1, 2])
def test_there_is_one_worker_for_each_core(gate, cores):
    allowed = sorted(os.sched_getaffinity(0))[:cores]
    arguments = [*ENDLESS_FAILURE, "migration-race-with-manager", "schema-altered"]
    with start(gate, arguments, preexec_fn=lambda: os.sched_setaffinity(0, allowed)) as process:
        assert " violates " in process.stderr.readline()
        assert len(children_of(process)) == len(allowed)
        process.kill()


def test_the_result_is_the_same_for_any_number_of_workers(gate):
    command = "gate --quick schema-always migration-always schema-never --json r.json --parallel"
    one, three = (gate.report(0, f"{command} {workers}") + (gate.directory / "r.json").read_text()
                  for workers in (1, 3))
    assert one == three


@pytest.mark.parametrize("send", [os.kill, os.killpg])
def test_a_violation_is_printed_at_once_and_survives_an_interruption(gate, send):
    with start(gate, ENDLESS_FAILURE, start_new_session=True) as process:
        assert process.stderr.readline().startswith("stopgap: schema-race-with-manager violates ")
        send(process.pid, signal.SIGINT)
        printed, _ = process.communicate()
    assert process.returncode == 1, printed
    assert printed.startswith("VIOLATION 1")
    assert "the run was interrupted" in " ".join(printed.split())
    gate.report(1, "replay schedules/latest/1.schedule")


def test_a_failed_walk_survives_an_interruption(gate):
    with start(gate, ["gate", "--swarm=1000000", "--exchange=mark,create"]) as process:
        assert any(" violates " in line for line in process.stderr)
        process.send_signal(signal.SIGINT)
        printed, _ = process.communicate()
    assert process.returncode == 1, printed
    assert printed.startswith("VIOLATION 1")
    gate.report(1, "replay schedules/latest/1.schedule")


def checkout_with_script(directory, script):
    """Makes a checkout with only the scenario schema-always, which gets a what-if script."""
    (directory / "scenarios").mkdir(parents=True)
    (directory / "docs").symlink_to(TREE / "docs")
    (directory / "scenarios/schema-always.textproto").write_text(
        (TREE / "scenarios/dispatch/schema-always.textproto").read_text() +
        f'what_if {{ rule: "create-the-job" before: "job-created Apply" script: "{script}" }}\n')
    return directory


def test_the_search_for_a_harm_stays_within_the_named_scenarios(gate):
    root = checkout_with_script(gate.directory, "pass; requeue == 7")
    named = gate.call("gate", "--quick", "schema-always", root=root)
    assert named.returncode == 4
    assert "searching more runs" in named.stderr
    assert "random walks" not in named.stderr
    gate.report(4, "gate --quick --shard 1/1 --json shard.json", root)
    with running([gate.path, "merge", "shard.json"], cwd=root, env={"STOPGAP_ROOT": root},
                 text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as merge:
        assert "trying random walks" in merge.stderr.readline()
        merge.terminate()
        assert "CHANGED  the what-if script" in merge.communicate()[0]


def test_a_changed_script_is_listed_beside_a_violation(gate):
    root = checkout_with_script(gate.directory, "pass; requeue == 7")
    printed = gate.report(1, "gate schema-always --faults-max 1 --exchange confirm,record", root)
    assert printed.startswith("VIOLATION 1")
    assert "\n  expected    requeue == 7\n  actual      requeue is " in printed


def test_the_last_shard_derives_the_table_for_the_merge(gate):
    """The table's scenarios are missing, so its error tells in which checkout it was derived."""
    root = checkout_with_script(gate.directory / "of-the-shards", "pass")
    for number in (1, 2):
        gate.report(0, f"gate --shard {number}/2 --json {number}.json", root)
    shards = [json.loads((gate.directory / f"{number}.json").read_text()) for number in (1, 2)]
    assert ["table_check" in shard["gate"] for shard in shards] == [False, True]
    shutil.copytree(root, gate.directory / "of-the-merge", symlinks=True)
    gate.report(1, "merge 1.json 2.json --json merged.json", gate.directory / "of-the-merge")
    gate.report(1, "gate --json whole.json", root)
    merged, whole = (json.loads((gate.directory / name).read_text())["gate"]
                     for name in ("merged.json", "whole.json"))
    assert "of-the-shards" in merged["stale"][0]
    assert merged == whole
