"""Tests tidy.py and compile_commands.py. It needs clang-tidy, so `tools/nightly tidy` runs it."""

import re

import pytest

import compile_commands
import lint
import tidy

pytestmark = [pytest.mark.nightly(stage="tidy"), pytest.mark.installs("tidy")]

# For each check: (a defect, its fix).
DEFECTS = {
    "bugprone-use-after-move": ("bool F(Text a) { Text b = std::move(a); return a == b; }",
                                "bool F(Text a) { Text b = std::move(a); return b.empty(); }"),
    "bugprone-suspicious-memory-comparison": (
        "struct S { char a; int b; }; int F(S a, S b) { return memcmp(&a, &b, sizeof(S)); }",
        "struct S { int a; int b; }; int F(S a, S b) { return memcmp(&a, &b, sizeof(S)); }"),
    "google-build-using-namespace": ("using namespace std;", "using std::string;"),
}
PREAMBLE = "#include <cstring>\n#include <string>\nusing Text = std::string;\n"


def findings(directory, code):
    """Checks a unity unit whose only source has the given code."""
    (directory / "a.cc").write_text(PREAMBLE + code)
    (directory / "a_unit.cc").write_text('#include "a.cc"\n')
    action = {"arguments": ["gcc", "-std=c++23", "-fno-canonical-system-headers",
                            "-c", "bazel-out/a_unit.cc"]}
    unit, = compile_commands.units_of([action], str(directory))
    return tidy.findings_in(unit)


@pytest.mark.parametrize("check", DEFECTS)
def test_finds_defects_in_the_sources_of_a_unit(directory, check):
    bad, good = DEFECTS[check]
    assert re.search(rf"/a\.cc:4:.*\[{check}", findings(directory, bad))
    assert findings(directory, good) == ""


def test_arguments_select_sources():
    for path in (".", "sim", "sim/kube", "sim/kube/pod.h", ".clang-tidy"):
        assert tidy.selects(path, "sim/kube/node.cc"), path
    for path in ("sim/k", "sim/actors.cc", "sim/kube/notes.md"):
        assert not tidy.selects(path, "sim/kube/node.cc"), path


@pytest.mark.usefixtures("network")
def test_every_source_has_a_compile_command():
    listed = {entry["file"] for entry in compile_commands.database(compile_commands.units())}
    sources = {file.path for file in lint.read_tree(lint.TREE) if file.name.endswith(".cc")}
    assert listed == sources
