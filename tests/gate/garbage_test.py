"""Compares the simulator's garbage collector with that of kube-controller-manager."""

import pytest


@pytest.mark.installs("sandbox")
@pytest.mark.go_package(path="try/sandbox/conformance/garbagetest")
def test_garbage_collector(namespaces, go_test, collect_garbage, monkeypatch):
    monkeypatch.setenv("COLLECT_GARBAGE", collect_garbage)
    go_test("-tags=garbage")
