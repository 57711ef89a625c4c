"""Tests `stopgap gate --swarm`."""

import json
import re
import shutil


def test_the_result_depends_on_neither_workers_nor_shards(gate):
    whole = gate.report(0, "gate --swarm 105 --parallel 2 --json whole.json")
    assert "105 walks: " in whole
    assert json.loads((gate.directory / "whole.json").read_text())["gate"]["excused"]
    for shard in (1, 2):
        gate.report(0, f"gate --swarm 105 --parallel 1 --shard {shard}/2 --json {shard}.json")
    assert gate.report(0, "merge 1.json 2.json") == whole


def test_merged_files_equal_those_of_one_run(gate):
    def files_of(code, command):
        shutil.rmtree(gate.directory / "schedules", ignore_errors=True)
        gate.report(code, command + " --json r.json --junit r.xml --sarif r.sarif")
        return [path.read_text() for path in sorted(gate.directory.glob("r.*"))]

    for code, command in (0, "gate --swarm 20"), (1, "gate --swarm 10 --exchange mark,create"):
        for shard in (1, 2):
            gate.report(code, f"{command} --shard {shard}/2 --json {shard}.json")
        for merged, whole in zip(files_of(code, "merge 2.json 1.json"),
                                 files_of(code, command), strict=True):
            assert merged == whole


def test_the_seed_selects_the_walks(gate):
    assert gate.report(0, "gate --swarm 3") != gate.report(0, "gate --swarm 3 --seed 2")


def test_a_failure_is_shrunk_to_a_schedule_that_contains_its_scenario(gate):
    output = gate.report(1, "gate --swarm 10 --seed 2 --exchange mark,create --json r.json "
                         "--junit r.xml --sarif r.sarif --html r.html")
    assert re.search(r"verdict: unreadable in \d+ of 10 walks", output)
    schedule = (gate.directory / "schedules/latest/1.schedule").read_text()
    assert 'scenario_line: "family: ' in schedule
    assert int(re.search(r"step_count: (\d+)", schedule)[1]) < 10
    violated = re.search(r'violates: "([\w-]+)', schedule)[1]
    assert violated in gate.report(1, "replay schedules/latest/1.schedule")
    for report in ("r.xml", "r.sarif", "r.html"):
        assert violated in (gate.directory / report).read_text()

    result = json.loads((gate.directory / "r.json").read_text())
    failure = result["gate"]["scenarios"][0]["walks"]["failures"][-1]
    assert failure["property"] in gate.report(
        1, f"gate --swarm 1 --seed {failure['seed']} --exchange mark,create")


def test_a_time_limit_ends_the_swarm_and_is_reported(gate):
    assert re.search(
        r"only \d+ of 100000 walks were made",
        gate.report(0, "gate --swarm 100000 --time-budget 2s"))
    assert "no walk ended" in gate.report(3, "gate --swarm 10 --time-budget 0s")


def test_options_of_the_search_are_refused(gate):
    assert "no scenario names" in gate.report(2, "gate --swarm 1 schema-always")
    assert "--faults-max" in gate.report(2, "gate --swarm 1 --faults-max 1")
    assert "requires --swarm" in gate.report(2, "gate --seed 3")
