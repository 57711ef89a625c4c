"""Runs the tests of a Go package."""

import json
import re
import subprocess

from support import TREE

MODULE = TREE / "try/sandbox"
OTHER_TIER = re.compile("belongs to the (full|nightly) tier")  # See try/sandbox/internal/tier.
OUTCOMES = {"pass": "passed", "fail": "failed", "skip": "skipped"}


def read_events(events):
    """Returns the outcome of each test in the `go test -json` events, and the relevant output.

    A test without a result, as after a crash, has failed. Those of another tier are left out.
    """
    outcomes, written = {}, {}
    for event in events:
        name = event.get("Test", "")
        written[name] = written.get(name, "") + event.get("Output", "")
        if name and event["Action"] == "run":
            outcomes[name] = "failed"
        elif name and event["Action"] == "skip" and OTHER_TIER.search(written[name]):
            del outcomes[name]
        elif name and event["Action"] in OUTCOMES:
            outcomes[name] = OUTCOMES[event["Action"]]
    failed = [name for name, outcome in outcomes.items() if outcome == "failed"]
    return outcomes, "".join(written.get(name, "") for name in (*failed, ""))


def run_tests(package, flags):
    """Tests the directory `package`. Returns the exit code and the results of read_events."""
    # Go's cache of results does not notice a change to a program from Bazel. Its vet would analyze
    # every dependency again, for a subset of the checks of test_vet.
    run = subprocess.run(
        [TREE / "tools/go", "test", "-json", "-count=1", "-vet=off", "-timeout=25m", *flags],
        cwd=TREE / package, stdout=subprocess.PIPE, text=True, check=False)
    events = [json.loads(line) for line in run.stdout.splitlines() if line.startswith("{")]
    return run.returncode, *read_events(events)
