#!/usr/bin/env python3
"""Tests tidy.py and compile_commands.py. It needs clang-tidy, so `tools/nightly tidy` runs it."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
import cases  # noqa: E402
import compile_commands  # noqa: E402
import lint  # noqa: E402
import tidy  # noqa: E402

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


class TidyTest(unittest.TestCase):
    def findings(self, code):
        """Checks a unity unit whose only source has the given code."""
        outputs = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (outputs / "a.cc").write_text(PREAMBLE + code)
        (outputs / "a_unit.cc").write_text('#include "a.cc"\n')
        action = {"arguments": ["gcc", "-std=c++20", "-fno-canonical-system-headers",
                                "-c", "bazel-out/a_unit.cc"]}
        unit, = compile_commands.units_of([action], str(outputs))
        return tidy.findings_in(unit)

    def test_finds_defects_in_the_sources_of_a_unit(self):
        for check, (bad, good) in DEFECTS.items():
            with self.subTest(check):
                self.assertRegex(self.findings(bad), rf"/a\.cc:4:.*\[{check}")
                self.assertEqual(self.findings(good), "")

    def test_arguments_select_sources(self):
        for path in (".", "sim", "sim/kube", "sim/kube/pod.h", ".clang-tidy"):
            self.assertTrue(tidy.selects(path, "sim/kube/node.cc"), path)
        for path in ("sim/k", "sim/actors.cc", "sim/kube/notes.md"):
            self.assertFalse(tidy.selects(path, "sim/kube/node.cc"), path)

    def test_every_source_has_a_compile_command(self):
        listed = {entry["file"] for entry in compile_commands.database(compile_commands.units())}
        sources = {file.path for file in lint.read_tree(lint.TREE) if file.name.endswith(".cc")}
        self.assertEqual(listed, sources)


if __name__ == "__main__":
    subprocess.run([tidy.TREE / "tools/install", "tidy"], check=True)
    cases.main()
