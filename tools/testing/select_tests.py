"""Selects tests by tier, area and name, as `./tools/test --help` describes."""

import dataclasses
import pathlib
import re
import xml.etree.ElementTree as ElementTree

TIERS = ("quick", "full", "nightly")
# The directories of each area. All others belong to the gate. The Python tests start in this order,
# so that the last ones are short.
AREAS = {
    "operator": ("//operator", "//cli/live", "tests/operator"),
    "try": ("//try", "tests/try"),
    "gate": (),
    "tools": ("tests/tools",),
}
DEFAULT_AREAS = ("gate", "tools")
CPP_CASE = re.compile(r"^(?:TEST(?:_[FP])?|RC_GTEST_\w*PROP)\(\s*(\w+),\s*(\w+)", re.MULTILINE)


class UsageError(Exception):
    """The arguments are wrong, or the set-up has failed."""


@dataclasses.dataclass
class Test:
    """A Bazel test or a Python test. One of the latter stands for each Go package."""

    id: str  # The label, or the id in pytest.
    tier: str
    stage: str | None = None  # The stage of tools/nightly, for that tier.
    names: tuple = ()  # Other names of the whole test.
    cases: tuple = ()  # The C++ or Go tests in it.
    installs: tuple = ()  # Groups of tools/install.
    programs: tuple = ()  # The Bazel targets that a Python test runs.

    @property
    def is_bazel(self):
        return self.id.startswith("//")

    @property
    def is_default(self):
        """Whether plain ./tools/test runs it."""
        return self.tier == "quick" and area_of(self.id) in DEFAULT_AREAS


@dataclasses.dataclass
class Choice:
    """A selected test."""

    test: Test
    cases: list  # Empty for all.
    is_quick: bool = False  # Whether only the quick tier was asked for.


def _is_within(name, directory):
    return name.startswith((f"{directory}/", f"{directory}:"))


def area_of(name):
    """Returns the area of a label or of an id in pytest."""
    for area, directories in AREAS.items():
        if any(_is_within(name, directory) for directory in directories):
            return area
    return "gate"


def read_bazel_rules(xml):
    """Returns the Tests in the output of `bazel query --output=xml`, and the programs' labels."""
    rules = {rule.get("name"): rule for rule in ElementTree.fromstring(xml).iter("rule")}

    def values(label, attribute):
        found = rules[label].findall(f"list[@name='{attribute}']/*") if label in rules else []
        return [one.get("value") for one in found]

    def cases_of(label):
        # See tools/build_defs/units.bzl for the second list.
        for source in values(label, "srcs") + values(f"{label}_sources", "textual_hdrs"):
            if source.endswith("_test.cc"):
                text = pathlib.Path(source.replace(":", "/").lstrip("/")).read_text("utf-8")
                yield from map(".".join, CPP_CASE.findall(text))

    tests, programs = [], []
    for label, rule in rules.items():
        tags = values(label, "tags")
        if rule.get("class").endswith("_test"):
            tiers = [tag for tag in tags if tag in TIERS]
            if len(tiers) != 1:
                raise UsageError(f"{label} needs exactly one of the tags {', '.join(TIERS)}")
            stage = "tests" if tiers == ["nightly"] else None
            tests.append(Test(label, tiers[0], stage, cases=tuple(cases_of(label))))
        elif rule.get("class").endswith("_binary") and "manual" not in tags:
            programs.append(label)
    return tests, programs


def _matches(tests, name):
    """Yields a Choice for each test that has the name, or has cases with it."""
    for test in tests:
        is_inside = _is_within(test.id, name.removeprefix("./").rstrip("/"))
        if is_inside or name in (test.id, area_of(test.id), *test.names):
            yield Choice(test, [])
        elif cases := [case for case in test.cases if name in (case, *case.split("."))]:
            yield Choice(test, cases)


def select(tests, names, *, full=False, remaining=False, stage=None):
    """Returns a Choice for each selected test. Raises UsageError if a name selects none."""
    if stage:
        tests = [test for test in tests if test.stage == stage]
    elif remaining:
        tests = [test for test in tests if not test.is_default]
    is_quick = not (full or remaining or stage)
    chosen = {}
    for name in names or (DEFAULT_AREAS if is_quick else AREAS):
        found = list(_matches(tests, name))
        if name in AREAS and is_quick:
            found = [Choice(one.test, [], is_quick) for one in found if one.test.tier == "quick"]
        elif not stage:
            usual = [one for one in found if one.test.tier != "nightly"]
            found = usual if usual or name in AREAS else found
        if names and not found:
            raise UsageError(f"no test of the selected tiers matches '{name}'")
        for one in found:
            if earlier := chosen.get(one.test.id):
                one.cases = earlier.cases + one.cases if earlier.cases and one.cases else []
                one.is_quick = one.is_quick and earlier.is_quick
            chosen[one.test.id] = one
    if not chosen:
        raise UsageError("the selected tiers have no test")
    return sorted(chosen.values(), key=lambda one: list(AREAS).index(area_of(one.test.id)))
