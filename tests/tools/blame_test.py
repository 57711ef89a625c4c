"""Tests `stopgap replay --blame` on a small program, which stands for the gate."""

import argparse
import shutil
import subprocess

import pytest

import blame
import diff_hunks
import mutant_build
from support import TREE

# It writes the result of a replay. The schedule fails if Total() is 100 or more.
MAIN = r"""
#include <stdio.h>
int Total();
int main(int count, char** words) {
  const int total = Total();
  fputs("{\"replay\": {\"violated\": [\"small\"], \"holes\": []}}", fopen(words[count - 1], "w"));
  puts("the last line");
  return total < 0 ? 125 : total >= 100;
}
"""
BASE = {
    "limits.h": "#pragma once\n\nconstexpr int kLimit = 5;\n\nint Twice(int value);\n",
    "a.cc": '#include "lifecycle/limits.h"\n\nint Twice(int value) {\n  return 2 * value;\n}\n\n'
            "int First() {\n  return 1;\n}\n\nint Second() {\n  return 2;\n}\n",
    "b.cc": "int Third() {\n  return 3;\n}\n\n// Adds them up.\n"
            "int Total() {\n  return First() * Second() + Twice(Third()) + kLimit;\n}\n",
}
HARMLESS = [
    ("limits.h", "Twice", "Doubled"), ("a.cc", "Twice", "Doubled"), ("b.cc", "Twice", "Doubled"),
    ("b.cc", "Adds them up", "The sum"), ("a.cc", "2 * value", "value + value"),
]


class Checkout:
    def __init__(self, root, capsys, monkeypatch):
        self.root, self.capsys = root, capsys
        (root / "lifecycle").mkdir()
        for name, text in BASE.items():
            (root / "lifecycle" / name).write_text(text)
        (root / "main.cc").write_text(MAIN)
        (root / "schedule").write_text('violates: "small: it is not"\n')
        self.git("init")
        self.commit()
        monkeypatch.setattr(blame, "ROOT", root)
        monkeypatch.setattr(mutant_build, "builder_of", self.builder_of)

    def git(self, *arguments):
        return mutant_build.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com",
                                 *arguments], self.root)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--message=a")

    def edit(self, *edits):
        for name, old, new in edits:
            file = self.root / "lifecycle" / name
            text = file.read_text() if old else ""
            assert old in text
            file.write_text(text.replace(old, new))

    def builder_of(self, root, _targets, scratch, jobs):
        sources = sorted(path.relative_to(root) for path in root.glob("lifecycle/*.cc"))
        out = scratch / "gate/cli"
        out.mkdir(parents=True)
        (out / "unit.cc").write_text("".join(f'#include "{path}"\n' for path in sources))
        actions = [f"g++ -iquote . -MD -MF {out}/{name}.d -c {source} -o {out}/{name}.o".split()
                   for name, source in (("unit", out / "unit.cc"), ("main", "main.cc"))]
        actions.append(f"g++ -o {out}/stopgap-gate {out}/main.o {out}/unit.o".split())
        for command in actions:
            mutant_build.run(command, root)
        return mutant_build.Builder(actions, root, scratch, jobs)

    def files(self):
        return {path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}

    def blame(self):
        """Returns the exit code, the added lines that it prints, and all its output."""
        before = self.files()
        code = blame.run(argparse.Namespace(schedule=self.root / "schedule", base="HEAD",
                                            design=None))
        assert self.files() == before
        printed = self.capsys.readouterr()
        added = [line[3:].strip() for line in printed.out.splitlines() if line.startswith("  + ")]
        return code, added, printed.out + printed.err


@pytest.fixture
def checkout(directory, capsys, monkeypatch):
    return Checkout(directory, capsys, monkeypatch)


@pytest.mark.parametrize("bug, lines", [
    ([("b.cc", "return 3", "return 300")], ["return 300;"]),
    ([("limits.h", "= 5", "= 500")], ["constexpr int kLimit = 500;"]),
    ([("a.cc", "return 1;", "return 10;"), ("a.cc", "return 2;", "return 20;")],
     ["return 10;", "return 20;"]),
    ([("limits.h", "once\n", "once\ninline int Huge() { return 900; }\n"),
      ("a.cc", "return 1;", "return Huge();")],
     ["return Huge();", "inline int Huge() { return 900; }"]),
    ([("0.cc", "", "int Huge() { return 900; }\n"), ("a.cc", "return 1;", "return Huge();")],
     ["int Huge() { return 900; }", "return Huge();"]),
], ids=["one-edit", "header", "two-edits", "new-function", "new-file"])
def test_it_prints_only_the_lines_of_the_bug(checkout, bug, lines):
    checkout.edit(*HARMLESS, *bug)
    code, added, printed = checkout.blame()
    assert (code, added) == (1, lines), printed


def test_a_renaming_in_the_faulty_function_is_not_blamed(checkout):
    lines = ["int old = 1", "int x = 1", "++old", "int y = 1", "return old + x * y"]
    checkout.edit(("b.cc", "  return 3;\n", "".join(f"  {line};\n\n" for line in lines)))
    checkout.commit()
    checkout.edit(("b.cc", "old", "sum"), ("b.cc", "x = 1", "x = 10"), ("b.cc", "y = 1", "y = 10"))
    code, added, printed = checkout.blame()
    assert (code, added) == (1, ["int x = 10;", "int y = 10;"]), printed


def test_a_deleted_file_is_restored(checkout):
    checkout.edit(("0.cc", "", "int One() { return 1; }\n"), ("a.cc", "return 1;", "return One();"))
    checkout.commit()
    (checkout.root / "lifecycle/0.cc").unlink()
    checkout.edit(("a.cc", "One()", "1"), ("b.cc", "return 3", "return 300"))
    code, added, printed = checkout.blame()
    assert (code, added) == (1, ["return 300;"]), printed


def test_a_bug_that_is_older_than_the_base_blames_nothing(checkout):
    checkout.edit(("b.cc", "return 3", "return 300"))
    checkout.commit()
    checkout.edit(*HARMLESS)
    code, added, printed = checkout.blame()
    assert (code, added) == (2, []), printed
    assert "also fails with lifecycle/ as it is in HEAD" in printed


def test_a_schedule_that_passes_blames_nothing(checkout):
    checkout.edit(*HARMLESS)
    assert checkout.blame() == (0, [], "the last line\n")


def test_a_base_that_diverges_is_mentioned(checkout):
    checkout.edit(("b.cc", "return 3", "return -300"))
    checkout.commit()
    checkout.edit(("b.cc", "return -300", "return 300"))
    assert "Without any hunk, it diverges" in checkout.blame()[2]


def test_an_unknown_base_is_bad_input(checkout):
    assert blame.run(argparse.Namespace(schedule="schedule", base="nowhere", design=None)) == 2


def test_undoing_every_hunk_gives_the_base(checkout):
    checkout.edit(*HARMLESS[:3], ("a.cc", "\nint First() {\n  return 1;\n}\n", ""),
                  ("b.cc", "kLimit;\n}\n", "kLimit;\n}\nint last;"))
    texts = diff_hunks.Diff.read(checkout.root, "HEAD").texts_with([])
    assert texts == {f"lifecycle/{name}": text for name, text in BASE.items()}


def test_the_launcher_names_the_base_only_if_the_lifecycle_has_changed(checkout):
    shutil.copy(TREE / "stopgap", checkout.root)
    (checkout.root / "tools/setup").mkdir(parents=True)
    for name, text in (("build", 'printf %s "${0%/*}/program"'),
                       ("program", 'echo "$STOPGAP_CHANGED_SINCE"')):
        (checkout.root / "tools/setup" / name).write_text(f"#!/bin/sh\n{text}\n")
        (checkout.root / "tools/setup" / name).chmod(0o755)

    def base():
        return subprocess.check_output([checkout.root / "stopgap", "gate"], text=True)

    checkout.git("branch", "--move", "--force", "main")
    main = checkout.git("rev-parse", "--short", "HEAD")
    checkout.git("checkout", "-b", "feature")
    checkout.commit()
    assert base() == "\n"
    checkout.edit(*HARMLESS)
    assert base() == main
    checkout.commit()
    assert base() == main
