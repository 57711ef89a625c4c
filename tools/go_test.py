#!/usr/bin/env python3
"""Runs `gofmt`, `go vet` and `go test` on the sandbox, and checks that generated code is current.

    tools/go_test.py TRACER

TRACER is the path of //try/tracer. With STOPGAP_SHORT, the slow tests that need a server are
counted as skipped.
"""

import json
import os
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import cases  # noqa: E402

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
MODULE = "try/sandbox"
FORMATTER = os.path.join(TREE, ".stopgap/go/go/bin/gofmt")


def outcomes(events):
    """Returns (name, failure output or None) for each test in the `go test -json` events, and for
    each package that failed to build or crashed."""
    written, results = {}, {}
    for event in events:
        test = (event.get("Package") or event.get("ImportPath"), event.get("Test", ""))
        if event["Action"] in ("output", "build-output"):
            written[test] = written.get(test, "") + event["Output"]
        elif event["Action"] in ("pass", "fail", "build-fail"):
            results[test] = event["Action"] == "pass"
    failed = {package for (package, name), passed in results.items() if name and not passed}
    return [(f"{package}.{name}".rstrip("."), None if passed else written.get((package, name), "?"))
            for (package, name), passed in sorted(results.items())
            if name or not passed and package not in failed]


def run_tagged(tag, flags, *, suite):
    """Tests the package TAGtest, which has a build tag because it needs programs from Bazel.
    Reports the results as `suite`, and returns the exit code."""
    cases.skip_script_without_namespaces()
    test = subprocess.run(
        [os.path.join(TREE, "tools/go"), "test", "-json", "-count=1", "-vet=off", f"-tags={tag}",
         f"./{tag}test", *flags],
        cwd=os.path.join(TREE, MODULE), stdout=subprocess.PIPE, text=True, check=False)
    results = outcomes(json.loads(line) for line in test.stdout.splitlines())
    for name, failure in results:
        print(f"passed {name}" if failure is None else f"FAILED {name}\n{failure}")
    cases.write_xml(suite, results)
    return test.returncode if results else 1


def main():
    cases.skip_script_without_namespaces()
    os.environ["STOPGAP_TRACER"] = os.path.abspath(sys.argv[1])
    go = [os.path.join(TREE, "tools/go")]
    where = {"cwd": os.path.join(TREE, MODULE), "text": True, "check": False}
    vet = subprocess.run(go + ["vet", f"-toolexec='{TREE}/tools/go_vet_filter'", "./..."],
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **where)
    short = ["-short"] if os.environ.get("STOPGAP_SHORT") else []
    # `go test` would analyze every dependency again, for a subset of the same checks.
    test = subprocess.run(go + ["test", "-json", "-vet=off", "-timeout=30m", *short, "./..."],
                          stdout=subprocess.PIPE, **where)
    layout = subprocess.run([FORMATTER, "-d", "."], stdout=subprocess.PIPE, **where)
    results = [("vet", None if vet.returncode == 0 else vet.stdout),
               ("gofmt", layout.stdout or None)]
    generated = subprocess.run([os.path.join(TREE, "tools/generate"), "--check"],
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **where)
    results.append(("generated", None if generated.returncode == 0 else generated.stdout))
    events = [json.loads(line) for line in test.stdout.splitlines() if line[:1] == "{"]
    results += outcomes(events)
    skipped = [f"{event['Package']}.{event['Test']}" for event in events
               if event["Action"] == "skip" and "Test" in event]
    if test.returncode != 0 and all(failure is None for _, failure in results):
        results.append(("test", f"go test exited with {test.returncode}"))
    for name, failure in results:
        print(f"{'passed' if failure is None else 'FAILED'} {name}")
        if failure is not None:
            print(failure)
    cases.write_xml(MODULE, results, skipped)
    return 0 if all(failure is None for _, failure in results) else 1


if __name__ == "__main__":
    sys.exit(main())
