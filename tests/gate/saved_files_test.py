"""Reads a scenario and a schedule as Windows saves them."""

import shutil

from support import TREE


def save_on_windows(source, target):
    target.write_bytes(source.read_text().rstrip().replace("\n", "\r\n").encode("utf-8-sig"))


def test_a_replay_notices_no_change_in_a_scenario_or_a_schedule(gate, directory):
    shutil.copy(TREE / "scenarios/dispatch/schema-always.textproto", directory / "own.textproto")
    gate.run(0, "witness", "./own.textproto", "phase Applying")
    schedule, = (directory / "schedules").glob("*.schedule")
    before = gate.run(0, "replay", schedule)
    for file in (directory / "own.textproto", schedule):
        save_on_windows(file, file)
    assert gate.run(0, "replay", schedule) == before


def test_a_scenario_in_utf_16_is_refused_with_its_cause(gate, directory):
    (directory / "own.textproto").write_text("family: SCHEMA\n", "utf-16")
    assert "own.textproto:1: expected UTF-8" in gate.run(2, "gate", "./own.textproto")
