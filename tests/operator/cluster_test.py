"""Tests the manager against kube-apiserver."""

import pytest


@pytest.mark.installs("ptah", "sandbox")
@pytest.mark.go_package(path="try/sandbox/conformance/managertest")
@pytest.mark.nightly(stage="operator")
def test_manager(namespaces, go_test, ptah_manager, ptah_runner, monkeypatch):
    monkeypatch.setenv("PTAH_MANAGER", ptah_manager)
    monkeypatch.setenv("PTAH_RUNNER", ptah_runner)
    go_test("-tags=manager")
