#!/usr/bin/env python3
"""Runs try/sandbox/managertest, which tests the manager against kube-apiserver.

    operator/manager/cluster_test.py MANAGER [flags of `go test`]
"""

import json
import os
import pathlib
import subprocess
import sys

TREE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import go_test  # noqa: E402


def main():
    os.environ["PTAH_MANAGER"] = os.path.abspath(sys.argv[1])
    # Concurrent Go commands would each compile the packages that they share.
    subprocess.run([TREE / "tools/build_go", "sandbox"], check=True)
    test = subprocess.run(
        [TREE / "tools/go", "test", "-json", "-count=1", "-vet=off", "-tags=manager",
         "./managertest", *sys.argv[2:]],
        cwd=TREE / "try/sandbox", stdout=subprocess.PIPE, text=True, check=False)
    results = go_test.outcomes(json.loads(line) for line in test.stdout.splitlines())
    for name, failure in results:
        print(f"passed {name}" if failure is None else f"FAILED {name}\n{failure}")
    cases.write_xml("operator/manager", results)
    return test.returncode if results else 1


if __name__ == "__main__":
    sys.exit(main())
