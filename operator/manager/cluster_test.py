#!/usr/bin/env python3
"""Runs try/sandbox/managertest, which tests the manager against kube-apiserver.

    operator/manager/cluster_test.py MANAGER RUNNER [flags of `go test`]
"""

import os
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
import go_test  # noqa: E402

if __name__ == "__main__":
    os.environ["PTAH_MANAGER"], os.environ["PTAH_RUNNER"] = map(os.path.abspath, sys.argv[1:3])
    sys.exit(go_test.run_tagged("manager", sys.argv[3:], suite="operator/manager"))
