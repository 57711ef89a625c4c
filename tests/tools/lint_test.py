"""Tests that each rule in lint.py reports violations and accepts similar valid code."""

import os
import shutil

import pytest

import lint


def broken_rules(*files):
    """Returns the names of the rules violated by the given (path, text) pairs."""
    results = lint.check([lint.File(path, text) for path, text in files])
    return [name for name, findings in results if findings]


# For each rule: (a violating line of sim/clock.cc, a similar valid line).
LINES = {
    "unordered": ("std::unordered_map<int, int> m;", "absl::flat_hash_map<int, int> m;"),
    "hash": ("size_t h = std::hash<std::string>()(s);", "H AbslHashValue(H h, const Key& key);"),
    "random": ("std::uniform_int_distribution<int> d;", "int brand(int n);"),
    "clock": ("absl::Time t = absl::Now();", "world.Sleep(name); NowOfWorld();"),
    "address": ("std::map<const Pod*, int> m;", "std::map<std::string, Pod*> m;"),
    "address-printed": ('Format("%p", p);', 'Format("50%", p);'),
    "proto-bytes": ("key = job.SerializeAsString();", "key = Encode(job);"),
    "threads": ("std::thread t;", "int thread = 0;"),
    "floating-point": ("double share = 0;", "int doubled = 0;  // Not a double."),
    "environment": ('getenv("HOME");', "my_getenv_name;"),
    "assert": ("assert(x);", "static_assert(x);"),
    "exceptions": ("throw Error();", 'Say("throw");'),
    "standard-output": ("std::cout << x;", "snprintf(buffer, 3, x);"),
    "later": ("// " + "TODO: later", "// lowercase todo"),
    "codes": ("// As S-" + "12 asks.", "// UTF-8, SHA-256, ISO-8601 and a-b."),
    "disabled-test": ("TEST(A, DISABLED_B) {}", "TEST(A, IsDisabled) {}"),
    "line_lengths": ("int a;" + " " * 90 + "int b;", "// " + "u" * 120),
    "hash_iteration": ("absl::flat_hash_map<int, int> seen;\nfor (const auto& x : seen) {",
                       "absl::flat_hash_map<int, int> seen;\nfor (const auto& x : list) {"),
    "string_pointer_members": (
        'struct Rule {\n  const char* name = "";\n'
        "  friend bool operator==(const Rule&, const Rule&) = default;\n};",
        'struct Rule {\n  const char* name = "";\n};\nstruct Time {\n  int ms = 0;\n'
        "  friend bool operator==(const Time&, const Time&) = default;\n};"),
    "include_direction": ('#include "lifecycle/rules/frame.h"',
                          '#include "lifecycle/api/frame.h"'),
}


class TestLineRules:
    def test_every_pattern_rule_has_an_example(self):
        assert {rule.name for rule in lint.PATTERN_RULES} - set(LINES) == set()

    @pytest.mark.parametrize("name", LINES)
    def test_each_violation_triggers_only_its_rule(self, name):
        bad, _ = LINES[name]
        assert broken_rules(("sim/clock.cc", bad)) == [name]

    @pytest.mark.parametrize("name", LINES)
    def test_similar_valid_code_is_accepted(self, name):
        _, good = LINES[name]
        assert broken_rules(("sim/clock.cc", good)) == []

    def test_only_the_file_of_results_reads_a_log(self):
        line = "world.logs.Get(uid);"
        assert broken_rules(("model/checks/outcome.cc", line)) == ["checks_read_no_logs"]
        assert broken_rules(("model/passes/result.cc", line)) == []

    def test_nolint_suppresses_only_the_named_rule(self):
        line = "absl::Time t = absl::Now();"
        excused = "// Only printed. NOLINT(clock)\n" + line
        assert broken_rules(("sim/clock.cc", excused)) == []
        wrong = "// Only printed. NOLINT(random)\n" + line
        assert broken_rules(("sim/clock.cc", wrong)) == ["clock"]

    def test_cli_may_use_the_wall_clock(self):
        assert broken_rules(("cli/gate.cc", "absl::Time t = absl::Now();")) == []

    def test_detects_iteration_over_a_member_declared_in_the_header(self):
        files = (("sim/a.cc", "for (const auto& x : seen_) {"),
                 ("sim/a.h", "#ifndef SIM_A_H_\n#define SIM_A_H_\n// What.\n"
                  "absl::flat_hash_set<int> seen_;"))
        assert broken_rules(*files) == ["hash_iteration"]


class TestLayoutRules:
    def test_a_header_has_its_path_as_its_guard(self):
        good = "// What this is.\n#ifndef SIM_POD_H_\n#define SIM_POD_H_\n"
        assert broken_rules(("sim/pod.h", good)) == []
        assert broken_rules(("sim/job.h", good)) == ["include_guards"]

    def test_a_header_opens_with_a_comment(self):
        text = "#ifndef SIM_POD_H_\n#define SIM_POD_H_\n\n#include <string>\n"
        assert broken_rules(("sim/pod.h", text)) == ["opening_comments"]
        commented = text.replace("\n\n", "\n// What this is.\n")
        assert broken_rules(("sim/pod.h", commented)) == []

    def test_detects_tests_missing_from_build_files(self):
        assert broken_rules(("sim/pod_test.cc", "")) == ["tests_are_built"]
        build = ("sim/BUILD.bazel", 'srcs = ["pod_test.cc"],')
        assert broken_rules(("sim/pod_test.cc", ""), build) == []

    def test_detects_duplicate_test_names(self):
        build = ("sim/BUILD.bazel", 'srcs = ["job_test.cc", "pod_test.cc"],')
        one = ("sim/job_test.cc", "TEST(PodTest, Ends) {")
        same = ("sim/pod_test.cc", "TEST(PodTest,\n     Ends) {")
        assert broken_rules(one, same, build) == ["unique_test_names"]
        other = ("sim/pod_test.cc", "TEST(PodTest, Starts) {")
        assert broken_rules(one, other, build) == []


class TestNames:
    NAMED = (("model/catalog/writes.cc", '    {.name = "cup-filled", .title = "cup"},\n'),
             ("model/catalog/rules.cc",
              '    {.name = "fill-the-cup",\n    {.name = "drink-from-it",\n'))
    CUPS = "docs/" + "cups.md"
    CHAPTER = "# Cups\n\n### cup-filled\n\n### fill-the-cup\n\n### drink-from-it\n"

    def broken(self, chapter, *more):
        return broken_rules(*self.NAMED, (self.CUPS, chapter), *more)

    def test_enumerators_match_the_name_table(self):
        for written, expected in (("kCupFilled", []), ("kFilledCup", ["enumerators_are_names"]),
                                  ("kCupFilled,\n  kMore", ["enumerators_are_names"])):
            header = ("// Writes.\n#ifndef MODEL_CATALOG_WRITES_H_\n"
                      "#define MODEL_CATALOG_WRITES_H_\n"
                      f"enum class Write : int {{\n  {written},\n}};\n#endif\n")
            broken = self.broken(self.CHAPTER, ("model/catalog/writes.h", header))
            assert broken == expected, written

    def test_names_in_comments_must_exist(self):
        for text, expected in (("fill-the-cup", []), ("fill-a-cup", ["names_exist"]),
                               ("half-full", []), (f"{self.CUPS}#cup-filled", []),
                               (f"{self.CUPS}#no-cup", ["links_resolve"]),
                               (f"{self.CUPS[:-3]}-too.md", ["links_resolve"])):
            assert self.broken(self.CHAPTER, ("sim/cup.cc", f"// As {text} says.")) == expected, (
                text)
        assert self.broken(self.CHAPTER + "\n`a-b-c`, and a-b-c.\n") == ["names_exist"]

    def test_links_must_resolve(self):
        for target, expected in (("#cup-filled", []), ("cups.md#fill-the-cup", []),
                                 ("#cups-filled", ["links_resolve"]),
                                 ("mugs.md", ["links_resolve"])):
            assert self.broken(f"{self.CHAPTER}\n[it]({target})\n") == expected, target


class TestDependency:
    def test_a_check_includes_only_the_api(self):
        for path, header, expected in (
                ("model/checks/lease.cc", "lifecycle/rules/names_rule.h",
                 ["checks_are_independent"]),
                ("model/checks/lease.cc", "lifecycle/api/names.h", []),
                ("model/checks/compare_jobs.cc", "lifecycle/rules/names_rule.h", [])):
            assert broken_rules((path, f'#include "{header}"')) == expected, path

    def test_includes_follow_the_dependency_direction(self):
        for path, included, allowed in (
                ("lifecycle/rules/a.cc", "sim/a.h", False),
                ("lifecycle/rules/a.cc", "model/a.h", False),
                ("lifecycle/rules/a.cc", "base/a.h", True),
                ("base/a.cc", "lifecycle/api/a.h", False),
                ("engine/a.cc", "model/passes/a.h", False),
                ("sim/a.cc", "lifecycle/apiary/a.h", False)):
            assert broken_rules((path, f'#include "{included}"')) == (
                [] if allowed else ["include_direction"]), (path, included)

    def test_api_server_must_be_generic(self):
        line = "case api::Kind::kPtahSchema:"
        assert broken_rules(("sim/apiserver/admit.cc", line)) == ["api_server_is_generic"]
        assert broken_rules(("sim/watch.cc", line)) == []


@pytest.mark.installs("ruff")
class TestPrograms:
    def findings(self, directory, program, path, text):
        """Runs the program on one file, with this tree's configuration."""
        for name in (".clang-format", ".shellcheckrc", "ruff.toml"):
            shutil.copy(os.path.join(lint.TREE, name), directory)
        with open(os.path.join(directory, path), "w", encoding="utf-8") as file:
            file.write(text)
        return [(one.path, one.line) for one in program([lint.File(path, text)], directory)]

    @pytest.mark.parametrize("program, path, bad, good", (
        (lint.formatting, "a.cc", "int a;\nint  b;\n", "int a;\nint b;\n"),
        (lint.shellcheck, "a", "#!/bin/bash\nrm $1\n", '#!/bin/bash\nrm "$1"\n'),
        (lint.ruff, "a.py", "one = 1\nprint(two)\n", "one = 1\nprint(one)\n"),
        (lint.ruff, "a.py", "\n#" + " a" * 50 + "\n", "\n#" + " a" * 49 + "\n")),
                             ids=["formatting", "shellcheck", "undefined-name", "long-line"])
    def test_each_finds_a_defect_and_accepts_its_fix(self, directory, program, path, bad, good):
        assert self.findings(directory, program, path, bad) == [(path, 2)]
        assert self.findings(directory, program, path, good) == []
