"""Runs the Indexed Jobs in docs/ci/ under the real Job controller.

The API server is that of a paused replay. This test acts as the kubelet:
it runs each Pod's command as a local process, with directories in place of the image and the
volume, and kills one shard. The merged findings must equal those of a single run.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import time

import pytest

from support import TREE

pytestmark = [pytest.mark.nightly(stage="try"), pytest.mark.installs("full-test")]

STATE = TREE / ".stopgap"

KUBECTL = STATE / "kubectl/bin/kubectl"
NAMESPACE = "stopgap"
KILL_AFTER_S = 3
TIMEOUT_S = 1800


def write_script(path, command):
    path.write_text(f"#!/bin/sh\nexec {command}\n")
    path.chmod(0o755)


def findings_in(file):
    result = json.loads(file.read_text())
    return result["verdict"], [(one["title"], one["injected_faults"], sorted(one["seen_in"]))
                               for one in result["causes"] + result["warnings"]]


def final_status(pod, code):
    """Without finishedAt, a Job's back-off would start at the API server's virtual time."""
    ended = {"exitCode": code, "finishedAt": time.strftime("%FT%TZ", time.gmtime())}
    container = {"name": pod.spec.containers[0].name, "state": {"terminated": ended},
                 "image": pod.spec.containers[0].image, "ready": False}
    return {"phase": "Failed" if code else "Succeeded", "containerStatuses": [container]}


class Kubelet:
    """Runs Pods. `paths` maps the top-level directories of a container to local ones."""

    def __init__(self, paths):
        self.paths = paths
        self.processes = {}  # By Pod name.
        self.started = []  # The completion index of each Pod, or None.
        self.killed = None

    def local(self, text):
        return re.sub(r"(?<![\w.])/(project|results|tmp)\b", lambda m: str(self.paths[m[1]]), text)

    def start(self, pod):
        container, = pod.spec.containers
        environment = dict(os.environ, PATH=f"{self.paths['project']}:{os.environ['PATH']}")
        for variable in container.env or []:  # The Job controller adds JOB_COMPLETION_INDEX.
            field, key = re.fullmatch(r"metadata\.(\w+)\['(.*)'\]",
                                      variable.value_from.field_ref.field_path).groups()
            environment[variable.name] = getattr(pod.metadata, field)[key]
        self.started.append(environment.get("JOB_COMPLETION_INDEX"))
        self.processes[pod.metadata.name] = subprocess.Popen(
            [self.local(word) for word in container.command], cwd=self.local(container.working_dir),
            env=environment, stdout=subprocess.DEVNULL, start_new_session=True)
        if self.started[-1] == "1" and not self.killed:
            self.killed = pod.metadata.name
            time.sleep(KILL_AFTER_S)
            os.killpg(self.processes[self.killed].pid, signal.SIGKILL)

    def sync(self, namespace):
        from kubernetes import client

        core = client.CoreV1Api()
        for pod in core.list_namespaced_pod(namespace).items:
            name, phase = pod.metadata.name, pod.status.phase
            busy = any(process.poll() is None for process in self.processes.values())
            if phase == "Pending" and not busy:  # The node has room for one Pod.
                self.start(pod)
                status = {"phase": "Running"}
            elif phase == "Running" and (code := self.processes[name].poll()) is not None:
                status = final_status(pod, code)
            else:
                continue
            core.patch_namespaced_pod_status(name, namespace, {"status": status})

    def finish(self, job, namespace):
        """Runs Pods until the Job ends, and returns "Complete" or "Failed"."""
        from kubernetes import client

        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            self.sync(namespace)
            status = client.BatchV1Api().read_namespaced_job(job, namespace).status
            for one in status.conditions or []:
                if one.type in ("Complete", "Failed"):
                    return one.type
            time.sleep(1)
        raise TimeoutError(job)

    def stop(self):
        for process in self.processes.values():
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()


class Cluster:
    """A project and an API server. The ExitStack `cleanups` ends its processes."""

    def __init__(self, program, work, cleanups):
        from kubernetes import config

        self.program, self.work, self.cleanups = program, work, cleanups
        for directory, file in (("crd", "crds.yaml"), ("samples", "task.yaml")):
            (self.work / "config" / directory).mkdir(parents=True)
            shutil.copy(TREE / "examples/controllers" / file, self.work / "config" / directory)
        (self.work / "bin").mkdir()
        shutil.copy(STATE / "example-controllers", self.work / "bin")  # The sandbox hides STATE.
        write_script(self.work / "bin/manager", "bin/example-controllers random-name --with-bug")
        write_script(self.work / "stopgap", f"'{self.program}' \"$@\"")
        subprocess.run(
            [
                self.program, *"try --crds config/crd --apply config/samples --json single.json "
                "-- bin/manager".split()],
            cwd=self.work, check=False)
        replay = self.start(
            self.program, "replay", "schedules/1/1.schedule", "--pause-at=0", "--trust",
            cwd=self.work, stdout=subprocess.PIPE)
        self.kubeconfig = next(line for line in replay.stdout if "KUBECONFIG=" in line)
        self.kubeconfig = self.kubeconfig.strip().partition("=")[2]
        config.load_kube_config(self.kubeconfig)
        self.start(
            STATE / "kubernetes/bin/kube-controller-manager", "--kubeconfig", self.kubeconfig,
            "--controllers=job,serviceaccount", "--leader-elect=false", "--secure-port=0",
            stderr=subprocess.DEVNULL)

    def start(self, *command, **options):
        process = self.cleanups.enter_context(subprocess.Popen(command, text=True, **options))
        self.cleanups.callback(process.terminate)
        return process

    def run_jobs(self, manifest):
        """Follows the steps at the top of the manifest, and returns the volume's directory."""
        from kubernetes import client

        results = self.work / "results"
        results.mkdir()
        kubelet = Kubelet({"project": self.work, "results": results, "tmp": self.work / "tmp"})
        self.cleanups.callback(kubelet.stop)
        kubectl = [KUBECTL, "--kubeconfig", self.kubeconfig, "--cache-dir", self.work / "cache",
                   "--namespace", NAMESPACE]
        client.CoreV1Api().create_namespace({"metadata": {"name": NAMESPACE}})
        subprocess.run([*kubectl, "apply", "-f", TREE / "docs/ci" / manifest], check=True)
        assert kubelet.finish("stopgap-shards", NAMESPACE) == "Complete"
        assert sorted(kubelet.started) == ["0", "1", "1", "2", "3"]
        subprocess.run([*kubectl, "patch", "job/stopgap-merge", "--patch",
                        '{"spec": {"suspend": false}}'], check=True)
        assert kubelet.finish("stopgap-merge", NAMESPACE) == "Failed"  # There is a bug.
        return results

    def stopgap(self, *arguments):
        return subprocess.run([self.program, *arguments], cwd=self.work, text=True, check=False,
                              capture_output=True)


@pytest.fixture
def cluster(sandbox, stopgap_program, try_program, directory, monkeypatch):
    monkeypatch.setenv("STOPGAP_TRY", try_program)
    with contextlib.ExitStack() as cleanups:
        yield Cluster(stopgap_program, directory, cleanups)


def test_the_shards_of_try_find_what_one_campaign_finds(cluster):
    results = cluster.run_jobs("job.yml")
    verdict, merged = findings_in(results / "result.json")
    _, single = findings_in(cluster.work / "single.json")
    assert (verdict, [one[:2] for one in merged]) == ("failed", [one[:2] for one in single])
    assert set(single[0][2]) <= set(merged[0][2])
    replay = cluster.stopgap("replay", results / "schedules/1/1.schedule", "--trust")
    assert (replay.returncode, "only shard" in replay.stdout) == (1, False)
    partial = cluster.stopgap("merge", *sorted(results.glob("shard-*.json"))[1:])
    assert (partial.returncode, partial.stderr) == (2, "stopgap: missing shards: 1/4\n")


def test_the_shards_of_the_gate_give_the_result_of_one_run(cluster, gate_program, monkeypatch):
    monkeypatch.setenv("STOPGAP_GATE", gate_program)
    monkeypatch.setenv("STOPGAP_ROOT", str(TREE))
    # A few scenarios and a planted bug stand for the whole gate. They end before a Pod is killed.
    selection = ["schema-always", "migration-always", "schema-approved", "migration-approved",
                 "--quick", "--exchange=mark,create"]
    (cluster.work / "stopgap").write_text(
        f'#!/bin/sh\n[ $1 = merge ] || {{ sleep {KILL_AFTER_S + 1}; '
        f'set -- "$@" {" ".join(selection)}; }}\nexec "{cluster.program}" "$@"\n')
    results = cluster.run_jobs("gate-job.yml")
    single = subprocess.run([cluster.program, "gate", *selection, "--json", "single.json",
                             "--schedule-dir", "single"], cwd=results, check=False)
    assert single.returncode == 1
    expected = (results / "single.json").read_text().replace("single/", "schedules/")
    assert json.loads((results / "result.json").read_text()) == json.loads(expected)
