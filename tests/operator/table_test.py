"""Compares the table that `try` derives from our manager's binary with the table of the gate."""

import json
import re
import subprocess

import pytest
import yaml

import example
from support import TREE

pytestmark = [pytest.mark.installs("ptah"), pytest.mark.nightly(stage="operator")]

# The start of a row's title in the gate's table, and the name of that write in the table of `try`.
FIRST = {
    "The finalizer": "sets `finalizers`",
    "`activeOperation`": "sets `activeOperation`",
    "The Lease, taken": "Lease (sets `holderIdentity`|`.*` is created)",
    "`leaseEpoch`": "(sets|changes) `leaseEpoch`"}
DISPATCH = {
    "`admissionSnapshot`": "sets `admissionSnapshot`",
    "The approval's": "Approval sets .*`Consumed` to `True`",
    "`dispatchStarted`": "sets `dispatchStarted`",
    "The Job's create": "Job `.*-apply-.*` is created",
    "`jobUID`": "sets `jobUID`",
    "The Job's cleanup TTL": "Job sets `ttlSecondsAfterFinished`"}
RELEASE = {
    "The Lease's release": "Lease clears `holderIdentity`"}
WRITES = {
    "PtahMigration": {
        **FIRST, **DISPATCH, "A migration's outcome patch": "sets `lastRun`", **RELEASE},
    "PtahSchema": {
        **FIRST, "A schema plan's projection": "ConfigMap `.*` is created", **DISPATCH,
        "A schema's outcome patch": "sets `pendingObservation`",
        "`pendingLockRelease`": "sets .*`pendingLockRelease`", **RELEASE}}


def gates_recovery(title):
    """Returns the recovery from a stop alone. The later lines of a cell add other events."""
    rows = [line.split(" | ") for line in
            (TREE / "docs/gate/durable-writes.md").read_text().splitlines()]
    cell, = (row[2] for row in rows if row[0].startswith(f"| {title}"))
    usual = cell.split("<br>")[0]
    return {"waits": "waits" in usual, "gives up": "unknown outcome" in usual}


def derived_recovery(cell):
    """Any other ending, or a Job that only one of the two runs creates, gives the Apply up."""
    return {"waits": "waits" in cell, "gives up": bool(re.search("It ends|creates Job", cell))}


def project_of(kind, manager, runner, directory):
    """The gate's table is about one resource."""
    settings = example.campaign(manager, runner, directory)
    for file in (directory / "resources.yaml", example.HERE / "approvals.yaml"):
        objects = yaml.safe_load_all(file.read_text())
        (directory / file.name).write_text(
            yaml.safe_dump_all(one for one in objects if one["kind"].startswith(kind)))
    settings |= {
        "steps": [{"apply": "approvals.yaml"}], "faults": ["crash"],
        "expect": ['external.contains("ledger.changes VALUES")'],
        "focus": sorted({one for name, row in example.ROWS.items() if name != "retirement"
                         for one in row})}
    del settings["build"]
    (directory / "stopgap.yaml").write_text(yaml.safe_dump(settings))


@pytest.mark.parametrize("kind", WRITES)
def test_both_tables_have_the_same_order_and_recoveries(sandbox, directory, try_program,
                                                        ptah_manager, ptah_runner, kind):
    project_of(kind, ptah_manager, ptah_runner, directory)
    run = subprocess.run([try_program, "try", "--max-runs=1", "--table=t.md", "--json=r.json"],
                         cwd=directory, text=True, check=False, capture_output=True)
    table = (directory / "t.md").read_text()
    print(table)
    assert run.returncode == 0, run.stdout
    section, = json.loads((directory / "r.json").read_text())["table"]["sections"]
    writes = [(name, row["if_stopped"]) for row in section["rows"]
              for name in row["write"].splitlines()]
    # The iterator makes each search begin after the previous write.
    later = iter(writes[next(at for at, (name, _) in enumerate(writes) if "After step" in name):])
    for title, pattern in WRITES[kind].items():
        cell = next((cell for name, cell in later if re.search(pattern, name)), None)
        assert cell and "not tried" not in cell, title
        assert derived_recovery(cell) == gates_recovery(title), title
