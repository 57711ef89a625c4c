"""Runs the Go tests that call tier.Nightly."""

import pytest

from support import go

PACKAGE = "try/sandbox/cmd/sandbox"


@pytest.mark.nightly(stage="try")
@pytest.mark.go_package(path=PACKAGE)
def test_the_whole_package(sandbox, go_test):
    packages = {file.parent for file in go.MODULE.rglob("*_test.go")
                if "tier.Nightly(" in file.read_text("utf-8")}
    assert packages == {go.MODULE.parents[1] / PACKAGE}
    go_test()
