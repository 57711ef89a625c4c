"""The main part of tools/test, which describes the arguments and starts this in the tree's root.

It lists all tests, selects some and installs their needs. Bazel then runs the C++ tests and builds
the programs, and pytest runs the Python and Go tests.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

import count_tests
import select_tests
from select_tests import UsageError

PYTEST = [sys.executable, "-m", "pytest", "--quiet"]
WORKERS_MAX = 8  # Each may keep API servers running.


class ListingError(Exception):
    """A BUILD file or a Python test cannot be loaded."""


def parse_arguments():
    """Returns the options, with the lists `names`, `patterns` (of targets) and `bazel_flags`."""
    parser = argparse.ArgumentParser(prog="test", usage="see ./tools/test --help",
                                     allow_abbrev=False)
    tiers = parser.add_mutually_exclusive_group()
    tiers.add_argument("--full", action="store_true")
    tiers.add_argument("--remaining", action="store_true")
    tiers.add_argument("--nightly")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--list", action="store_true")
    options, rest = parser.parse_known_args()
    options.names, options.patterns, options.bazel_flags = [], [], []
    if config := os.environ.get("STOPGAP_CONFIG"):
        options.bazel_flags.append(f"--config={config}")
    for word in rest:
        if word.startswith(("//", "-//")):
            options.patterns.append(word)
        elif word.startswith("-"):
            options.bazel_flags.append(word)
        else:
            options.names.append(word)
    return options


def query(expression, output):
    return subprocess.run(["tools/bazel", "query", "--noshow_progress", f"--output={output}",
                           expression], text=True, check=False, capture_output=True)


def list_tests(scratch):
    """Returns all Tests, and the labels of all programs."""
    described = scratch / "described.json"
    with subprocess.Popen([*PYTEST, "--quiet", "--collect-only", f"--describe={described}"],
                          text=True, stdout=subprocess.PIPE) as collection:
        rules = query("//...", "xml")
        printed, _ = collection.communicate()
    if rules.returncode != 0 or collection.returncode != 0:
        raise ListingError(rules.stderr if rules.returncode != 0 else printed)
    tests, programs = select_tests.read_bazel_rules(rules.stdout)
    return tests + [select_tests.Test(**one) for one in json.loads(described.read_text())], programs


def expand(patterns, tests):
    """Returns the labels of the tests among Bazel's target patterns."""
    if not patterns:
        return []
    terms = [f"- {one[1:]}" if one.startswith("-") else f"+ {one}" for one in patterns]
    run = query(f"tests(set() {' '.join(terms)})", "label")
    labels = run.stdout.split()
    if run.returncode != 0 or not labels:
        print(run.stderr, end="", file=sys.stderr)
        raise UsageError(f"no test matches '{' '.join(patterns)}'")
    nightly = {test.id for test in tests if test.tier == "nightly"}
    return [label for label in labels if label not in nightly] or labels


def install(chosen, programs):
    """Installs the needs of the tests, and the libraries of the `programs`."""
    groups = {group for one in chosen for group in one.test.installs}
    labels = [*programs, *(one.test.id for one in chosen)]
    if any(select_tests.area_of(one) == "operator" or one.endswith("_benchmark") for one in labels):
        groups.add("")  # The libraries of all targets.
    for group in sorted(groups):
        if subprocess.run(["tools/install", group], check=False).returncode != 0:
            sys.exit(2)


def filter_flags(chosen):
    """Returns the flags with which Bazel runs only the chosen cases of its tests."""
    if not any(one.cases for one in chosen):
        return []
    # The filter applies to all targets. A test with parameters is PREFIX/SUITE.NAME/PARAMETER.
    cases = [case for one in chosen for case in one.cases or one.test.cases]
    return ["--test_filter=" + ":".join(f"{case}:{case}/*:*/{case}/*" for case in cases)]


def run_bazel(chosen, programs, flags, scratch):
    """Runs Bazel's tests and builds `programs`. Returns the Results and the built labels."""
    if not chosen and not programs:
        return [], set()
    file = scratch / "events.json"
    file.touch()
    quick = ["--config=quick"] if chosen and all(one.is_quick for one in chosen) else []
    # --keep_going runs the remaining tests even if one fails to compile. The empty filter replaces
    # that of .bazelrc.
    command = ["tools/bazel", "test" if chosen else "build", "--keep_going", "--test_tag_filters=",
               "--test_summary=terse", f"--build_event_json_file={file}", "--curses=no",
               "--color=no", *quick, *filter_flags(chosen), *flags,
               "--", *(one.test.id for one in chosen), *programs]
    with subprocess.Popen(["tools/setup/progress", "test"], stdin=subprocess.PIPE) as progress:
        run = subprocess.run(command, stdout=progress.stdin, stderr=subprocess.STDOUT, check=False)
    events = count_tests.read_events(file)
    return count_tests.of_bazel(events, run.returncode), count_tests.built_targets(events)


def go_flags(choice):
    if choice.cases:
        return [f"-run=^({'|'.join(choice.cases)})$"]
    return ["-short"] if choice.is_quick else []


def run_pytest(chosen, seed, scratch):
    """Runs Python tests, and returns their Results."""
    if not chosen:
        return []
    only, report = scratch / "only.json", scratch / "report.xml"
    only.write_text(json.dumps({one.test.id: go_flags(one) for one in chosen}))
    files = sorted({one.test.id.partition("::")[0] for one in chosen})
    if len(chosen) == 1:
        flags = ["--capture=no"]
    else:
        # Many tests wait for a server at times, so three share two cores. After a crash, xdist
        # would run the same test again.
        workers = min(len(os.sched_getaffinity(0)) * 3 // 2, WORKERS_MAX, len(chosen))
        flags = [f"--numprocesses={workers}", "--dist=loadgroup", "--max-worker-restart=0"]
    run = subprocess.run(
        [*PYTEST, *flags, "--tb=short", "-rfEs", f"--only={only}", f"--junitxml={report}",
         f"--programs={os.path.realpath('bazel-bin')}", f"--seed={seed}", *files],
        stdin=subprocess.DEVNULL, check=False)
    return count_tests.of_pytest(report, run.returncode)


def run(options, scratch):
    """Runs the selected tests, and returns their Results."""
    tests, all_programs = list_tests(scratch)
    names = options.names + expand(options.patterns, tests)
    chosen = select_tests.select(tests, names, full=options.full, remaining=options.remaining,
                                 stage=options.nightly)
    if options.list:
        print("\n".join(f"{one.test.tier} {one.test.id}" for one in chosen))
        sys.exit(0)
    programs = {label for one in chosen for label in one.test.programs}
    if options.full or options.remaining:  # Programs without a test must at least compile.
        programs.update(label for label in all_programs
                        if not names or select_tests.area_of(label) in names)
    install(chosen, programs)
    results, built = run_bazel([one for one in chosen if one.test.is_bazel], sorted(programs),
                               options.bazel_flags, scratch)
    in_python = [one for one in chosen if not one.test.is_bazel]
    # After a failed build, an older program may still be there.
    ready = [one for one in in_python if built.issuperset(one.test.programs)]
    if unbuilt := len(in_python) - len(ready):
        print(f"test: {unbuilt} tests fail because their programs did not build", file=sys.stderr)
        results.append(count_tests.Result("unbuilt programs", ["failed"] * unbuilt))
    results += run_pytest(ready, options.seed, scratch)
    if all(one.is_quick for one in chosen):
        if "try" not in names:
            print("left to ./tools/test try: the quick tests of `stopgap try`, and Ruff")
        elif "gate" not in names:
            print("left to ./tools/test: the gate's quick tests, and the other linters")
        print("left to ./tools/test --full: the full tier, and more random cases per property")
    return results


def main():
    options = parse_arguments()
    try:
        with tempfile.TemporaryDirectory() as scratch:
            results = run(options, pathlib.Path(scratch))
    except UsageError as error:
        print(f"test: {error}; see ./tools/test --help", file=sys.stderr)
        return 2
    except ListingError as error:
        print(f"{error}test: the tests cannot be listed", file=sys.stderr)
        results = [count_tests.Result("listing", ["failed"])]
    except KeyboardInterrupt:
        return 130
    if path := os.environ.get("STOPGAP_TEST_RESULTS"):
        with open(path, "a", encoding="utf-8") as file:
            file.writelines(count_tests.rows(results))
    passed, failed, skipped = count_tests.total(results)
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
