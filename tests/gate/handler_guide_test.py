"""Follows the guide to adding a handler and a kind, and the page about uploaded results."""

import re
import shlex
import subprocess

import pytest

from support import TREE, programs

GUIDE = (TREE / "docs/gate/add-a-handler.md").read_text()


def edits_of_the_guide():
    """Returns the edits with the bug and those with its fix, each as a list of (file, old, new)."""
    messages, row, rule, handler, includes, entry, declarations, bug = re.findall(
        r"```\w+\n(.*?)```", GUIDE, re.DOTALL)
    assert handler.count(bug) == 1

    def before(file, old, text):
        return file, old, text + old

    def edits(code):
        entries = "lifecycle/entries.cc"
        return [
            before("lifecycle/api/migration.proto", "message PtahMigration {", messages),
            before("lifecycle/api/kinds.inc", "#undef", row),
            before("operator/config/rbac/rbac.yaml", "  # For blockOwnerDeletion", rule),
            before(entries, '#include "base/check.h"', includes),
            before(entries, "// The search tries", code),
            before(entries, "};\n\n}  // namespace\n", entry),
            before("model/catalog/declared_writes.cc", "  };\n}", declarations),
        ]

    return edits(handler), edits(handler.replace(bug, ""))


def test_each_hole_of_the_upload_has_its_run(gate):
    page = (TREE / "docs/lifecycle/uploads.md").read_text()
    runs = re.findall(r"\| `(migration-upload.*)` \|", page)
    assert len(runs) == 7
    for arguments in runs:
        gate.run(0, "witness", *shlex.split(arguments))


def test_each_edit_of_the_guide_has_its_place():
    for file, old, _ in edits_of_the_guide()[0]:
        assert (TREE / file).read_text().count(old) == 1, (file, old)


@pytest.mark.nightly
@pytest.mark.usefixtures("network")
def test_the_guide_to_adding_a_handler(directory):
    text = ""
    for name, edits in zip(("bug", "fix"), edits_of_the_guide()):
        text += f"[[mutant]]\nname = '{name}'\n"
        for file, old, new in edits:
            text += f"[[mutant.edit]]\nfile = '{file}'\nold = '''{old}'''\nnew = '''{new}'''\n"
    (directory / "guide.toml").write_text(text)
    subprocess.run([TREE / "tools/mutation/mutants.py", "--file", directory / "guide.toml",
                    "--keep", directory / "built"], check=True)
    bug, fix = (programs.Program(directory / "built" / name, directory) for name in ("bug", "fix"))
    command = re.search(r"    \./stopgap (gate .*)", GUIDE)[1]
    printed = bug.report(1, command)
    assert "stop-loses-no-write" in printed and "receipt/" in printed, printed
    fix.report(0, command)
