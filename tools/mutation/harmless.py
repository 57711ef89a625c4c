#!/usr/bin/env python3
"""Checks that the gate raises no false alarm on the changes of tools/mutation/harmless.toml.

With each change, the gate must violate nothing, and must change exactly the conventions that the
entry lists. A generated page may become stale.

A run of the gate takes minutes, so entries share one where they can. If that run is not as listed,
each of its entries also runs alone.

Exit codes: 0 all as listed; 1 one was not; 2 an entry does not apply or build.
"""

import argparse
import json
import pathlib
import subprocess
import sys
import tempfile

import mutants

CHANGES = mutants.ROOT / "tools/mutation/harmless.toml"


def read_changes(path):
    """Returns (entries, error messages)."""
    return mutants.read_entries(path, needs_checks=False)


def is_as_listed(gate, conventions):
    """Returns whether `gate`, that member of a JSON report, has changed only and all of these."""
    changed = {one["property"] for one in gate["changes"]}
    has_diverged = any(one["verdict"] == "diverged" for one in gate.get("regressions", []))
    is_harmless = gate["verdict"] in ("readable", "stale", "changed")
    return is_harmless and not has_diverged and changed == set(conventions)


def can_join(entry, group):
    """Returns whether the entries can share a run.

    An entry that lists no convention joins none that does, which would hide its false alarm.
    """
    for other in group:
        has_same_convention = not set(entry["fails"]).isdisjoint(other["fails"])
        if has_same_convention or bool(entry["fails"]) != bool(other["fails"]):
            return False
    return not any(overlap(mine, theirs) for mine in entry["edit"]
                   for other in group for theirs in other["edit"])


def overlap(first, second):
    """Returns whether two edits replace some of the same text, or one adds the other's."""
    if first["file"] != second["file"]:
        return False
    text = (mutants.ROOT / first["file"]).read_text()
    return any(text.replace(one["old"], one["new"]).count(other["old"]) != 1
               or one["old"] == other["old"] for one, other in ((first, second), (second, first)))


def groups_of(entries):
    """Returns lists of entries that can share a run."""
    groups = []
    for entry in entries:
        group = next((group for group in groups if can_join(entry, group)), None)
        if group is None:
            groups.append(group := [])
        group.append(entry)
    return groups


def build(group, directory):
    """Returns the gate with all changes of `group`. Raises subprocess.CalledProcessError."""
    lines = ["[[mutant]]", 'name = "changed"']
    for edit in (edit for entry in group for edit in entry["edit"]):
        lines += ["[[mutant.edit]]", *(f"{key} = {json.dumps(text)}" for key, text in edit.items())]
    file, programs = pathlib.Path(directory, "changes.toml"), pathlib.Path(directory, "programs")
    file.write_text("\n".join(lines))
    subprocess.run([mutants.__file__, "--file", file, "--keep", programs], check=True)
    return programs / "changed"


def try_together(group, gate_arguments):
    """Runs one gate with the changes of `group`, prints the result and returns if it is right."""
    listed = sorted(convention for entry in group for convention in entry["fails"])
    with tempfile.TemporaryDirectory() as directory:
        report = pathlib.Path(directory, "report.json")
        run = subprocess.run([build(group, directory), "gate", "--quiet", "--fail-fast", "--json",
                              report, "--schedule-dir", directory, *gate_arguments],
                             stdout=subprocess.PIPE, text=True)
        is_right = report.is_file() and is_as_listed(json.loads(report.read_text())["gate"], listed)
    names = ", ".join(entry["name"] for entry in group)
    print(f"{'ok' if is_right else 'WRONG':6} {names}: exit {run.returncode}", flush=True)
    if not is_right:
        print(f"expected changes: {', '.join(listed) or 'none'}\n{run.stdout}")
    return is_right


def try_group(group, gate_arguments):
    """Like try_together, but then also shows which entries are wrong on their own."""
    is_right = try_together(group, gate_arguments)
    if not is_right and len(group) > 1:
        for entry in group:
            try_together([entry], gate_arguments)
    return is_right


def main():
    parser = argparse.ArgumentParser(prog="tools/mutation/harmless.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gate", nargs="*", metavar="ARGUMENT",
                        help="passed to `stopgap gate`, as in `harmless.py -- --quick`")
    arguments = parser.parse_args()
    entries, problems = read_changes(CHANGES)
    if problems:
        print(*problems, sep="\n", file=sys.stderr)
        return 2
    try:
        results = [try_group(group, arguments.gate) for group in groups_of(entries)]
    except subprocess.CalledProcessError:
        return 2
    print(f"{len(entries)} changes in {len(results)} groups: "
          f"{results.count(True)} as listed, {results.count(False)} not")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
