#!/usr/bin/env python3
"""Checks forbidden APIs, include direction, documentation links and formatting, and runs
ShellCheck and Ruff.

    tools/lint/lint.py           prints each finding as `file:line: message`; exits with 1 if any

Most rules protect determinism: a scenario and schedule must produce identical output on every run,
build mode and machine. To allow a forbidden API, give the reason in a comment ending in
NOLINT(rule) on the same or the preceding line.
"""

import collections
import itertools
import os
import re
import subprocess
import sys

import vocabulary

# The directories that each directory may include, in addition to base/. The longest matching key
# applies. Bazel visibility restricts direct dependencies; this also covers transitive includes.
ALLOWED_INCLUDES = {
    "base": ("base",),
    "lifecycle": ("lifecycle",),
    "engine": ("engine",),
    "sim": ("sim", "lifecycle/api"),
    "model": ("model", "engine", "sim", "lifecycle"),
    "operator": ("operator", "lifecycle"),
    "operator/conformance": ("operator", "try/sandbox", "engine", "model", "sim", "lifecycle"),
    "reports": ("reports", "engine"),
    "reports/gate": ("reports", "engine", "model"),
    "reports/tables": ("reports", "engine", "model"),
    "gate": ("gate", "reports", "engine", "model"),
    "try": ("try", "reports", "engine"),
    "tests/gate": ("model", "engine", "sim", "lifecycle"),
    "tests/releases": ("tests/releases", "model", "engine", "sim", "lifecycle"),
    "tools/mutation": ("tools/mutation", "model", "engine", "sim", "lifecycle"),
    "cli": ("cli", "reports", "engine"),
    "cli/fuzz": ("engine", "model", "reports", "try"),
    "gate/cli": ("cli", "gate", "reports", "engine"),
    "cli/live": ("cli", "gate/cli", "operator/conformance"),
    "try/cli": ("cli", "try", "reports", "engine"),
}
# The code that the gate's results depend on, which must be deterministic and silent.
SIMULATION = ("engine", "lifecycle", "model", "sim", "reports/gate", "reports/tables")
DIRECTORIES = tuple(dict.fromkeys(directory.split("/")[0] for directory in ALLOWED_INCLUDES))
TREE = os.path.realpath(os.path.join(__file__, "../../.."))
COLUMNS = 100
# File types without a column limit.
UNWRAPPED = (".go", ".html", ".js", ".schedule", ".yaml", ".yml")
# Hyphenated words that are not rule, write or property names.
PLAIN_WORDS = ("copy-on-write", "up-to-date", "out-of-order", "ptah-result-begin",
               "ptah-result-end", "refused-roll-back", "scale-job-down", "out-of-memory",
               "kube-controller-manager")

Finding = collections.namedtuple("Finding", "path line message")


class File:
    """A text file. `path` is root-relative; `code` is `lines` without comments and strings."""

    def __init__(self, path, text):
        self.path = path
        self.lines = text.split("\n")
        self.code = [_code_of(line) for line in self.lines]
        self.top_dir = path.split("/")[0]
        self.name = path.split("/")[-1]

    @property
    def is_cpp(self):
        return self.name.endswith((".h", ".cc"))

    @property
    def is_shell(self):
        return re.fullmatch(r"#!/bin/(ba)?sh", self.lines[0]) is not None

    @property
    def is_prose(self):
        return self.name.endswith((".md", ".scripts", ".textproto", ".toml"))

    @property
    def is_test(self):
        return self.name.endswith(("_test.cc", "_benchmark.cc")) or "testing" in self.name

    def suppresses(self, index, rule):
        """Returns whether zero-based line `index` or the one before it has NOLINT(rule)."""
        return any(f"NOLINT({rule})" in line for line in self.lines[max(0, index - 1):index + 1])


def _code_of(line):
    line = re.sub(r'"(?:[^"\\]|\\.)*"', '""', line)
    return re.sub(r"//.*$", "", line)


class Rule:
    """A pattern that must not appear in a file, and what to use instead."""

    def __init__(self, name, pattern, instead, applies=lambda file: file.is_cpp, raw=False):
        self.name, self.instead, self.applies, self.raw = name, instead, applies, raw
        self.pattern = re.compile(pattern)

    def check(self, files):
        for file in files:
            if not self.applies(file):
                continue
            for index, line in enumerate(file.lines if self.raw else file.code):
                match = self.pattern.search(line)
                if match and not file.suppresses(index, self.name):
                    yield Finding(file.path, index + 1, f"{match.group(0).strip()}: {self.instead}")


def _library(file):
    return file.is_cpp and not file.is_test


def _not_operator(file):
    """operator/ runs against real clusters, and is never linked into the simulator."""
    return file.is_cpp and file.top_dir != "operator"


def _simulation(file):
    return (file.is_cpp and file.path.startswith(tuple(f"{top}/" for top in SIMULATION))
            and not file.name.endswith("_benchmark.cc"))


PATTERN_RULES = (
    # Determinism.
    Rule("unordered", r"\bstd::unordered_\w+",
         "unspecified order; use std::map, or absl::flat_hash_map for lookup only"),
    Rule("hash", r"\bstd::hash\b|\babsl::HashOf\b|\babsl::Hash\s*<",
         "salted or implementation-defined; hash canonical bytes with base/hash.h"),
    Rule("random", r"\babsl::(?:Insecure)?BitGen\b|\bstd::\w+_distribution\b|\bstd::random_device\b"
         r"|\bstd::mt19937\w*|\bstd::default_random_engine\b|\bstd::shuffle\b|\bs?rand\s*\(",
         "not portable, even when seeded; use our own seeded generator, or a choice point"),
    Rule("clock", r"\babsl::Now\b|\babsl::SleepFor\b|\babsl::GetCurrentTimeNanos\b"
         r"|\bstd::chrono::\w+_clock\b|\bgettimeofday\b|\bclock_gettime\b"
         r"|\btime\(\s*(?:nullptr|NULL|0|&)|\b(?:u|nano)?sleep(?:_for|_until)?\s*\(",
         "wall-clock time varies between runs; use the simulated clock",
         _simulation),
    Rule("address", r"\bu?intptr_t\b|\b(?:map|set)<\s*(?:const\s+)?[\w:]+\s*\*",
         "addresses change with every run; key by a name or an index"),
    Rule("address-printed", r'"[^"]*%p', "addresses change with every run; print a name",
         raw=True),
    Rule("proto-bytes", r"\b\w*DebugString\s*\(|\bSerialize(?:Partial)?(?:As|To)\w+\s*\(",
         "output is not canonical; use the canonical encoder or printer",
         lambda file: _library(file) and _simulation(file)),
    Rule("threads", r"\bstd::(?:j?thread|async|atomic\w*|(?:\w+_)?mutex|condition_variable)\b"
         r"|\babsl::(?:Mutex|Notification|BlockingCounter)\b|\bpthread_\w+",
         "nondeterministic scheduling; use one thread per run and merge results in input order",
         _not_operator),
    Rule("floating-point", r"\b(?:float|double)\b",
         "differs by flags and host; use integers, with the unit in the name", _simulation),
    Rule("environment", r"\b(?:std::)?getenv\s*\(",
         "a hidden input; pass the value through the constructor", _simulation),
    # Style.
    Rule("assert", r"(?<!\w)assert\s*\(|#include <cassert>",
         "disabled under -c opt; use STOPGAP_CHECK from base/check.h"),
    Rule("exceptions", r"\bthrow\b|\btry\s*\{|\bcatch\s*\(",
         "exceptions are not allowed; return absl::Status or absl::StatusOr"),
    Rule("standard-output", r"\bstd::cout\b|(?<!\w)printf\s*\(|(?<!\w)puts\s*\("
         r"|\bfprintf\s*\(\s*stdout", "libraries return values; only main prints",
         lambda file: _library(file) and _simulation(file) and file.name != "main.cc"),
    Rule("later", r"\b(?:TODO|FIXME|XXX)\b", "fix it, or document the limitation",
         lambda file: file.name != "lint.py" and file.name != "lint_test.py", raw=True),
    Rule("codes",
         r"(?<![\w.-])(?:[A-Z]-\d{1,2}(?:\.\d+)?|[Ss]pec 0\d|k?[SLWE]\d\d(?:[A-Z]\w*)?)(?![\w-])",
         "use the rule, write or property name instead of a numeric code",
         lambda file: not _within(file.path, ("try", "tests/try", "third_party")), raw=True),
    Rule("disabled-test", r"\bDISABLED_\w+|\bGTEST_SKIP\b", "enable or remove the test"),
)


def include_guards(files):
    """A header's include guard is derived from its path."""
    for file in files:
        if not file.name.endswith(".h"):
            continue
        guard = re.sub(r"\W", "_", file.path).upper() + "_"
        first = next((i for i, line in enumerate(file.code) if line.startswith("#")), 0)
        if file.code[first:first + 2] != [f"#ifndef {guard}", f"#define {guard}"]:
            yield Finding(file.path, first + 1, f"expected #ifndef {guard} and #define {guard}")


def opening_comments(files):
    """A header has a file comment directly above or below its guard."""
    for file in files:
        if not file.name.endswith(".h"):
            continue
        rest = [line for line in file.lines if line and not re.match(r"#\w+ \w+_H_$", line)]
        if not rest or not rest[0].startswith("//"):
            yield Finding(file.path, 1, "add a file comment that describes the component")


def line_lengths(files):
    """Lines fit in 100 columns, unless they are a single token. Ruff checks Python."""
    for file in files:
        exempt = file.is_prose or file.name.endswith((".py", *UNWRAPPED))
        # Prose is exempt because of tables, diagrams and program output.
        for index, line in enumerate(() if exempt else file.lines):
            unbreakable = re.match(r"\s*(#include|#ifndef|#define|//|# )?\s*\S+$", line)
            if len(line) > COLUMNS and not unbreakable:
                yield Finding(file.path, index + 1, f"{len(line)} columns; break it at {COLUMNS}")


def hash_iteration(files):
    """Hash containers are used for lookup only, never iterated."""
    declared = re.compile(r"\b(?:flat|node)_hash_(?:map|set)<.*>\s*&?\s*(\w+)\s*[;={,)]")
    names = collections.defaultdict(set)  # By the path without its extension: a .h and its .cc.
    for file in files:
        for line in file.code if file.is_cpp else ():
            names[file.path.rsplit(".", 1)[0]].update(declared.findall(line))
    for file in files:
        for name in sorted(names[file.path.rsplit(".", 1)[0]]):
            walked = re.compile(rf"\bfor\s*\([^;]*:\s*(?:\w+(?:\.|->))*{name}\s*\)"
                                rf"|\b{name}\s*(?:\.|->)\s*c?begin\s*\(")
            for index, line in enumerate(file.code):
                if walked.search(line) and not file.suppresses(index, "hash-iteration"):
                    yield Finding(file.path, index + 1,
                                  f"{name} is unordered; iterate over a std::map or a sorted copy")


def string_pointer_members(files):
    """Types with defaulted comparisons have no `char*` members, which would compare by address."""
    opens = re.compile(r"^(struct|class) \w+[^;]*\{")
    for file in files:
        pointers, inside = [], False
        for index, line in enumerate(file.code if file.is_cpp else ()):
            if opens.match(line):
                pointers, inside = [], True
            elif line.startswith("};"):
                inside = False
            elif inside and re.match(r"  (?:const )?char(?: const)?\* \w+(?: = [^;(]*)?;", line):
                pointers.append(index)
            elif inside and re.search(r"\boperator(?:==|<=>)\(.*= default;", line):
                for pointer in pointers:
                    yield Finding(file.path, pointer + 1,
                                  "compared by address; use absl::string_view")


def _within(path, directories):
    return any(path == directory or path.startswith(directory + "/") for directory in directories)


def include_direction(files):
    """A source file includes only the directories that ALLOWED_INCLUDES lists for it."""
    for file in files:
        if not file.is_cpp or not _within(file.path, ALLOWED_INCLUDES):
            continue
        directory = max((key for key in ALLOWED_INCLUDES if _within(file.path, (key,))), key=len)
        allowed = sorted({"base", *ALLOWED_INCLUDES[directory]})
        for index, line in enumerate(file.lines):
            match = re.match(r'#include "([^"]+)"', line)
            if match and _within(match[1], DIRECTORIES) and not _within(match[1], allowed):
                yield Finding(file.path, index + 1,
                              f"{match[1]}: {directory}/ may include only {', '.join(allowed)}")


def api_server_is_generic(files):
    """The simulated API server contains no Ptah-specific code."""
    for file in files:
        if file.path.endswith("_test.cc") or file.path.startswith("sim/apiserver/recording/"):
            continue  # Tests need a custom resource.
        for index, line in enumerate(file.code if _within(file.path, ("sim/apiserver",)) else ()):
            if "Ptah" in line:
                yield Finding(file.path, index + 1,
                              "sim/apiserver/ must stay generic; use sim/apiserver/hooks.h")


def checks_read_no_logs(files):
    """A check that reads a Pod's log by itself falls silent once results are kept elsewhere."""
    directories = ("model/checks", "model/guarantees", "model/judge", "model/table")
    for file in files:
        is_check = _library(file) and _within(file.path, directories)
        for index, line in enumerate(file.code if is_check else ()):
            if re.search(r"\bPodLog\b|(?:\.|->)logs\b", line):
                yield Finding(file.path, index + 1, "find a result with model/passes/result.h")


def checks_are_independent(files):
    """A check that calls the code under test inherits its bugs, so checks include only the API.
    Differential checks (model/checks/compare.h) are exempt."""
    checks = re.compile(
        r"model/(?:judge/(?:checker|judge|findings)"
        r"|(?:guarantees|checks)/(?!compare)\w+(?<!_test)"
        r"|catalog/objects|passes/check_context)\.(?:cc|h)")
    for file in files:
        for index, line in enumerate(file.lines if checks.fullmatch(file.path) else ()):
            match = re.match(r'#include "(lifecycle/(?!api/)[^"]+)"', line)
            if match:
                yield Finding(file.path, index + 1, f"a check must not include {match.group(1)}; "
                              "work from the truth and the stored objects")


def tests_are_built(files):
    """Every test and benchmark is listed in its package's BUILD.bazel."""
    builds = {os.path.dirname(f.path): "\n".join(f.lines)
              for f in files if f.name == "BUILD.bazel"}
    for file in files:
        match = re.match(r"(.*)(_test|_benchmark)\.cc$", file.name)
        if match:
            package = max((one for one in builds if _within(file.path, (one,))), default="")
            build = builds.get(package, "")
            if f'"**/*{match.group(2)}.cc"' in build:
                continue
            if package != os.path.dirname(file.path):
                build = ""
            stem = match.group(1)
            # A list comprehension may mention only the stem.
            spellings = (file.name, file.name[:-len(".cc")], stem, f"*{match.group(2)}.cc")
            if not any(f'"{spelling}"' in build for spelling in spellings):
                yield Finding(file.path, 1, "not listed in BUILD.bazel, so it never runs")


def unique_test_names(files):
    """Suite.Name is unique across files, because reports identify tests by it."""
    first = {}
    opening = re.compile(r"^(?:TEST(?:_[FP])?|RC_GTEST_PROP)\(\s*(\w+),\s*(\w+)", re.MULTILINE)
    for file in files:
        code = "\n".join(file.code) if file.name.endswith("_test.cc") else ""
        for match in opening.finditer(code):
            if first.setdefault(match.groups(), file.path) != file.path:
                yield Finding(file.path, code.count("\n", 0, match.start()) + 1,
                              f"{'.'.join(match.groups())} is also in {first[match.groups()]}")


def _reader(files):
    texts = {file.path: "\n".join(file.lines) for file in files}
    return lambda path: texts.get(path, "")


def enumerators_are_names(files):
    """Each enum matches its name table in spelling and order, because it indexes that table."""
    read = _reader(files)
    for kind in vocabulary.KINDS:
        header = re.sub(r"\.cc$", ".h", kind.listed_in)
        listed = rf"enum class {kind.enumeration} [^{{]*\{{(.*?)\}};"
        body = re.search(listed, read(header), re.DOTALL)
        if kind.enumeration is None or not body:
            continue
        named = ["k" + name.title().replace("-", "")
                 for name, other in vocabulary.names(read).items() if other == kind]
        written = re.findall(r"^\s*(k\w+),", body.group(1), re.MULTILINE)
        for name, enumerator in itertools.zip_longest(named, written):
            if name != enumerator:
                yield Finding(header, 1, f"found {enumerator} where {kind.listed_in} has {name}")
                break


def names_exist(files):
    """In prose, three or more hyphenated words name an existing rule, write, property or file."""
    ours = set(vocabulary.names(_reader(files)))
    if not ours:
        return
    known = ours.union(PLAIN_WORDS, (os.path.splitext(file.name)[0] for file in files))
    known.update(vocabulary.properties(_reader(files), (file.path for file in files)))
    # The names of user actions and of known windows.
    for table in ("sim/state/act.cc", "model/catalog/concessions.cc"):
        known.update(re.findall(r'"([a-z-]+)"', _reader(files)(table)))
    token = re.compile(r"(?<![\w./#-])[a-z]+(?:-[a-z]+){2,}(?![\w/-]|\.\w)")
    for file in files:
        for index, line in enumerate(_prose_lines(file)):
            for name in token.findall(line):
                if name not in known:
                    yield Finding(file.path, index + 1, f"{name}: unknown name")


def _prose_lines(file):
    """Returns the prose of each line, with code removed."""
    if file.is_cpp and file.top_dir != "try":
        return [line.partition("//")[2] for line in file.lines]
    if file.name.endswith(".textproto"):
        return [line if re.match(r'about: |       "', line) else "" for line in file.lines]
    if not file.name.endswith(".md"):
        return []
    fences = itertools.accumulate(line.startswith("```") for line in file.lines)
    return ["" if fence % 2 or line.startswith("    ") else re.sub(r"`[^`]*`", "", line)
            for fence, line in zip(fences, file.lines)]


def _anchors(file):
    """Returns GitHub's anchors for the headings of a Markdown file."""
    text = re.sub(r"(?ms)^```.*?^```", "", "\n".join(file.lines))
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
            for title in re.findall(r"(?m)^#+ (.+)$", text)}


def links_resolve(files):
    """Markdown links and docs/ references in comments point to existing files and headings."""
    anchors = {file.path: _anchors(file) for file in files if file.name.endswith(".md")}
    for file in files if anchors else ():
        for index, line in enumerate(file.lines):
            targets = re.findall(r"(?<![\w/.])(docs/[\w/-]+\.md(?:#[\w-]+)?)", line)
            if file.name.endswith(".md"):
                directory = os.path.dirname(file.path)
                targets = [os.path.normpath(os.path.join(directory, target)) if target[0] != "#"
                           else file.path + target
                           for target in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", line)]
            for target in targets:
                path, _, anchor = target.partition("#")
                known = path in anchors if path.endswith(".md") else True
                if not known or (anchor and anchor not in anchors.get(path, ())):
                    yield Finding(file.path, index + 1, f"dead link: {target}")


def _findings_of(command, paths, root):
    """Runs a program that prints `path:line:column: message` and fails if it finds something."""
    if not paths:
        return []
    search_path = os.pathsep.join([f"{TREE}/.stopgap/conda/env/bin", *os.get_exec_path()])
    try:
        run = subprocess.run([*command, *paths], cwd=root, stdout=subprocess.PIPE,
                             env=dict(os.environ, PATH=search_path),
                             stderr=subprocess.STDOUT, text=True, check=False)
    except FileNotFoundError:
        return [Finding(command[0], 1, "missing; run tools/install test and tools/install ruff")]
    if run.returncode == 0:
        return []
    found = re.findall(r"^(\S+?):(\d+):\d+: (.*)", run.stdout, re.MULTILINE)
    return ([Finding(path, int(line), message) for path, line, message in found]
            or [Finding(command[0], 1, run.stdout)])


def formatting(files, root):
    return _findings_of(["clang-format-19", "--dry-run", "--Werror", "--ferror-limit=1"],
                        [file.path for file in files if file.is_cpp], root)


def shellcheck(files, root):
    return _findings_of(["shellcheck", "--format=gcc"],
                        [file.path for file in files if file.is_shell], root)


def ruff(files, root):
    return _findings_of([os.path.join(TREE, ".stopgap/ruff/bin/ruff"), "check", "--no-cache",
                         "--output-format=concise"],
                        [file.path for file in files if file.name.endswith(".py")], root)


PROGRAMS = (formatting, shellcheck)
LAYOUT = (include_guards, opening_comments, line_lengths, hash_iteration, string_pointer_members,
          include_direction, api_server_is_generic, checks_are_independent, tests_are_built,
          checks_read_no_logs, unique_test_names, enumerators_are_names, names_exist,
          links_resolve)
RULES = {rule.name: rule.check for rule in PATTERN_RULES} | {rule.__name__: rule for rule in LAYOUT}


def check(files):
    """Returns (name, findings) for every rule."""
    return [(name, list(rule(files))) for name, rule in RULES.items()]


def report(findings):
    return "".join(f"{one.path}:{one.line}: {one.message}\n" for one in findings)


def read_tree(root):
    """Returns the project's text files under `root`, sorted by path."""
    files = []
    for top in {*DIRECTORIES, "third_party", "tests", "tools", ".ci", "docs", "scenarios"}:
        for directory, _, names in os.walk(os.path.join(root, top)):
            for name in names:
                path = os.path.join(directory, name)
                relative = os.path.relpath(path, root)
                if _is_checked(relative):
                    with open(path, encoding="utf-8") as text:
                        files.append(File(relative, text.read()))
    for name in ("stopgap", "WORKSPACE", "BUILD.bazel", ".bazelrc", "README.md", "CONTRIBUTING.md",
                 "CHANGELOG.md"):
        with open(os.path.join(root, name), encoding="utf-8") as text:
            files.append(File(name, text.read()))
    return sorted(files, key=lambda file: file.path)


def _is_checked(path):
    extension = os.path.splitext(path)[1]
    return extension in (".h", ".cc", ".proto", ".bazel", ".bzl", ".sh", ".py", ".md", ".toml",
                         ".scripts", ".textproto", ".java", ".rs", *UNWRAPPED) or (
        extension == "" and path.startswith(("tools/", ".ci/", "operator/example/")))


def main():
    files = read_tree(TREE)
    findings = [one for _, found in check(files) for one in found]
    findings += [one for program in (*PROGRAMS, ruff) for one in program(files, TREE)]
    print(report(findings), end="")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
