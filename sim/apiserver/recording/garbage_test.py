#!/usr/bin/env python3
"""Runs try/sandbox/garbagetest, which compares the simulator with kube-controller-manager.

    garbage_test.py COLLECT_GARBAGE [flags of `go test`]
"""

import os
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
import go_test  # noqa: E402

if __name__ == "__main__":
    os.environ["COLLECT_GARBAGE"] = os.path.abspath(sys.argv[1])
    sys.exit(go_test.run_tagged("garbage", sys.argv[2:], suite="sim/apiserver"))
