"""Tests how a version of Kubernetes is built from source, with a fake Go."""

import os
import pathlib

import pytest

from support.fake_host import Host

# Writes the file of -o, unless $LOG/no-proxy exists.
GO = """\
echo "$*" >>"$LOG/go"
echo k8s.io/api/core/v1 >&2
[[ ! -e $LOG/no-proxy ]] || { echo 'go: no network' >&2; exit 1; }
install /dev/null "${@: -2:1}"
"""


@pytest.fixture(autouse=True)
def fake_go(host: Host) -> None:
    host.add_fake("../clone/tools/go", GO)


def built(host: Host) -> list[str]:
    return [call.rpartition("/")[2] for call in host.calls("go")]


def test_the_server_is_built_once_with_its_version_after_a_notice(host: Host) -> None:
    first, second = (host.run_script("tools/setup/component", "kubernetes-1.38") for _ in range(2))
    assert first.out == second.out == f"{host.clone}/.stopgap/kubernetes-1.38/bin"
    assert os.access(f"{first.out}/kube-apiserver", os.X_OK)
    assert "minutes of CPU time" in first.err.splitlines()[0]
    assert "building kube-apiserver 1.38 (0:" in first.err
    assert "k8s.io/api/core" not in first.err
    assert second.err == ""
    call, = host.calls("go")
    assert "-X k8s.io/component-base/version.gitVersion=v1.38." in call
    assert "-X k8s.io/component-base/version.gitMinor=38 " in call


def test_a_changed_module_is_built_again(host: Host) -> None:
    host.run_script("tools/install", "kubernetes-1.37")
    with open(f"{host.clone}/third_party/kubernetes/1.37/go.sum", "a", encoding="utf-8") as file:
        file.write("\n")
    host.run_script("tools/install", "kubernetes-1.37")
    assert built(host) == ["kube-apiserver"] * 2


def test_the_controller_manager_is_built_only_on_request(host: Host) -> None:
    server = host.run_script("tools/setup/component", "kubernetes-1.37").out
    assert built(host) == ["kube-apiserver"]
    assert host.run_script("tools/setup/component", "controller-manager-1.37").out == server
    assert built(host) == ["kube-apiserver", "kube-controller-manager"]


def test_a_prebuilt_version_has_its_controller_manager(host: Host) -> None:
    host.write("checksum", host.checksums["1.24"])
    assets = host.run_script("tools/setup/component", "controller-manager-1.24").out
    assert pathlib.Path(assets, "kube-controller-manager").exists()
    assert built(host) == []


def test_a_failed_build_names_its_cause_and_is_repeated(host: Host) -> None:
    host.write("no-proxy", "")
    run = host.run_script("tools/setup/component", "kubernetes-1.38")
    assert (run.returncode, run.out) == (2, "")
    assert "go: no network" in run.err
    assert "set KUBEBUILDER_ASSETS" in run.err.splitlines()[-1]
    os.remove(f"{host.tmp}/no-proxy")
    assert host.run_script("tools/setup/component", "kubernetes-1.38").returncode == 0


def test_only_a_nightly_test_builds(host: Host) -> None:
    host.variables["STOPGAP_NO_SETUP"] = "1"
    assert host.run_script("tools/setup/component", "kubernetes-1.38").returncode == 2
    assert built(host) == []
