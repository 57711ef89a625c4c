#!/usr/bin/env python3
"""Weighs each scenario by how likely it is to find a bug in the changed lines of lifecycle/.

    tools/mutation/suspects.py BASE

Prints the value of $STOPGAP_SUSPECTS, by which `gate --fail-fast` orders its shallow search. A
scenario gains weight if its goals name a rule or a write of a changed function, or if it kills a
listed mutant nearby. It loses weight if only the other family's code has changed.

See: Kim and Porter, "A history-based test prioritization technique for regression testing in
resource constrained environments" (ICSE 2002).
"""

import collections
import functools
import pathlib
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterable
from typing import Any, NamedTuple

from diff_hunks import HUNK_HEADER

ROOT = pathlib.Path(__file__).resolve().parents[2]
FAMILIES = ("schema", "migration")
# Each scenario begins with the least weight.
LEAST, ANYWHERE, IN_DIRECTORY, IN_FILE, IN_FUNCTION = 30, 100, 300, 2_000, 20_000
OTHER_FAMILY_DIVISOR = 10

type Entry = dict[str, Any]


class Place(NamedTuple):
    """A function, by its file and the index of its first line."""

    file: pathlib.Path
    start: int


@functools.cache
def text_of(file: pathlib.Path) -> str:
    return file.read_text("utf-8", "replace") if file.is_file() else ""


@functools.cache
def starts_in(file: pathlib.Path) -> list[int]:
    return [at for at, line in enumerate(text_of(file).split("\n")) if line[:1].isalpha()]


def place_of(file: pathlib.Path, line: int) -> Place:
    return Place(file, max((at for at in starts_in(file) if at <= line), default=0))


def places_of_mutant(entry: Entry, root: pathlib.Path) -> set[Place]:
    """An edit that no longer applies counts for its file."""
    places = set()
    for edit in entry["edit"]:
        before, found, _ = text_of(root / edit["file"]).partition(edit["old"])
        places.add(place_of(root / edit["file"], before.count("\n") if found else 0))
    return places


def changed_places(base: str, root: pathlib.Path) -> set[Place]:
    def diff(*arguments: str) -> str:
        return subprocess.run(
            ["git", "-c", "diff.autoRefreshIndex=false", "diff", "--no-ext-diff", "--no-color",
             "--relative", *arguments],
            cwd=root, check=True, stdout=subprocess.PIPE, encoding="utf-8", errors="replace").stdout

    places = set()
    for name in filter(None, diff("--name-only", "-z", base, "--", "lifecycle").split("\0")):
        for hunk in HUNK_HEADER.finditer(diff("--unified=0", base, "--", name)):
            first, count = int(hunk[3]) - 1, max(int(hunk[4] or 1), 1)
            places |= {place_of(root / name, line) for line in range(first, first + count)}
    return places


def nearness(place: Place, changed: set[Place]) -> int:
    if place in changed:
        return IN_FUNCTION
    if any(place.file == other.file for other in changed):
        return IN_FILE
    is_beside = any(place.file.parent == other.file.parent for other in changed)
    return IN_DIRECTORY if is_beside else ANYWHERE


def weights_of(changed: set[Place], mutants: Iterable[Entry], root: pathlib.Path) -> dict[str, int]:
    """Returns the weight of each scenario, by its name."""
    scenarios = {file.stem: text_of(file) for file in root.glob("scenarios/**/*.textproto")}
    weights = dict.fromkeys(sorted(scenarios), LEAST)
    for entry in mutants:
        weight = max(nearness(place, changed) for place in places_of_mutant(entry, root))
        for name in weights.keys() & entry.get("scenarios", ()):
            weights[name] += weight
    with_goal = collections.defaultdict(set)
    for name, text in scenarios.items():
        for goal in re.findall(r'(?m)^(?:rules|writes): "([^"]+)"', text):
            with_goal[goal].add(name)
    for file in {place.file for place in changed}:
        for at, line in enumerate(text_of(file).split("\n")):
            for goal in with_goal.keys() & re.findall(r'"([a-z-]+)"', line):
                for name in with_goal[goal]:
                    weights[name] += nearness(place_of(file, at), changed) // len(with_goal[goal])
    for own in FAMILIES:
        if all(place.file.parent.name == own for place in changed):
            for name in weights:
                weights[name] //= 1 if name.startswith(own) else OTHER_FAMILY_DIVISOR
    return weights


@functools.cache
def listed_mutants(root: pathlib.Path) -> list[Entry]:
    return [entry for file in sorted(root.glob("tools/mutation/mutants/*.toml"))
            for entry in tomllib.loads(text_of(file)).get("mutant", [])]


def variable_of(weights: dict[str, int]) -> str:
    return " ".join(f"{name}={weight}" for name, weight in weights.items())


def variable_for_mutant(entry: Entry, root: pathlib.Path = ROOT) -> str:
    """Returns what a work tree with that edit would give, if the mutant were not listed."""
    others = [other for other in listed_mutants(root) if other["name"] != entry["name"]]
    return variable_of(weights_of(places_of_mutant(entry, root), others, root))


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    print(variable_of(weights_of(changed_places(sys.argv[1], ROOT), listed_mutants(ROOT), ROOT)))
