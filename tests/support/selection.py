"""The pytest plugin through which tools/testing/run_tests.py lists and selects tests."""

import json
import pathlib
import re

import pytest

from support import TREE, programs

NIGHTLY_TIMEOUT_S = 3 * 3600
GO_FLAGS = pytest.StashKey()


def pytest_addoption(parser):
    parser.addoption("--describe", type=pathlib.Path, help="write the tests to this JSON file")
    parser.addoption("--only", type=pathlib.Path,
                     help="a JSON file that maps the tests to run, in order, to flags of `go test`")
    parser.addoption("--programs", type=pathlib.Path, default=TREE / "bazel-bin",
                     help="Bazel's directory of outputs")
    parser.addoption("--seed", default="1", help="for the nightly tests with random inputs")


class FailurePrinter:
    """Names each failed test at once. A session that is killed never prints pytest's summary."""

    def __init__(self, config):
        self.config = config

    @pytest.hookimpl(trylast=True)  # After the letter that pytest prints for the test.
    def pytest_runtest_logreport(self, report):
        if report.failed:
            terminal = self.config.get_terminal_writer()
            terminal.write(f"\nfailed: {report.nodeid}\n", flush=True)


def pytest_configure(config):
    config.pluginmanager.register(FailurePrinter(config))


def tier_of(item):
    """Returns the tier of a test, and for a nightly one its stage."""
    quick, nightly = map(item.get_closest_marker, ("quick", "nightly"))
    if quick and nightly:
        raise pytest.UsageError(f"{item.nodeid} has two tiers")
    if nightly:
        return "nightly", nightly.kwargs.get("stage", "tests")
    return "quick" if quick else "full", None


def describe(item):
    """Returns the fields of a Test in tools/testing/select_tests.py."""
    tier, stage = tier_of(item)
    file, *scopes = item.nodeid.partition("[")[0].split("::")
    names = [item.name, *scopes, "::".join([file, *scopes])]
    if hasattr(item, "callspec"):
        names.append(item.callspec.id)
    installs = [group for mark in item.iter_markers("installs") for group in mark.args]
    if "sandbox" in item.fixturenames:
        installs.append("sandbox")
    cases = []
    if package := item.get_closest_marker("go_package"):
        for source in (TREE / package.kwargs["path"]).glob("*_test.go"):
            cases += re.findall(r"^func ((?:Test|Fuzz)\w*)\(\w+ \*testing\.[TF]\)",
                                source.read_text("utf-8"), re.MULTILINE)
    targets = [programs.TARGETS[name] for name in item.fixturenames if name in programs.TARGETS]
    return {"id": item.nodeid, "tier": tier, "stage": stage, "names": names, "cases": cases,
            "installs": installs, "programs": targets}


@pytest.hookimpl(tryfirst=True)  # xdist appends a test's group to its id.
def pytest_collection_modifyitems(config, items):
    if file := config.getoption("describe"):
        file.write_text(json.dumps([describe(item) for item in items]))
    if file := config.getoption("only"):
        by_id, selected = {item.nodeid: item for item in items}, json.loads(file.read_text())
        items[:] = [by_id[name] for name in selected]
        for item in items:
            item.stash[GO_FLAGS] = selected[item.nodeid]
    for item in items:
        if item.get_closest_marker("nightly"):
            item.add_marker(pytest.mark.timeout(NIGHTLY_TIMEOUT_S))
