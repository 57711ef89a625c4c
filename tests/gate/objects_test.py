"""Checks that the simulated API server and a real one store the same objects."""

import json
import os
import random
import re
import subprocess

import pytest

from support import TREE

pytestmark = pytest.mark.installs("sandbox")

KINDS = {"ConfigMap", "Job", "Lease", "LimitRange", "Pod", "PriorityClass", "RuntimeClass",
         "ServiceAccount"}
SERVER_METADATA = ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields",
                   "deletionTimestamp", "deletionGracePeriodSeconds"]
QUANTITIES = ["0.5", "1000m", "1.5Gi", "1024Mi", "0.1Ki", "2000", "1500M", "12e4", "1e3", ".25",
              "100u", "0", "1.5Ki", "256Mi", "25e-1"]
TOLERATIONS = [
    {"operator": "Exists"},
    {"operator": "Exists", "effect": "NoSchedule"},
    {"key": "a", "operator": "Exists"},
    {"key": "a", "operator": "Equal", "value": "1"},
    {"key": "a", "value": "1", "effect": "NoSchedule"},
    {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoSchedule"},
]


def run(command, lines=(), **options):
    """Returns the JSON lines that a command prints."""
    output = subprocess.check_output(command, input="\n".join(lines), text=True, **options)
    return [json.loads(line) for line in output.splitlines()]


def store_in_real_server(objects, *flags):
    """Returns each object as stored, or the Status of its rejection."""
    return run([os.path.join(TREE, "tools/go"), "run", "./conformance/roundtrip", *flags],
               map(json.dumps, objects), cwd=os.path.join(TREE, "try/sandbox"))


def comparable(stored):
    """Returns a copy without server-assigned metadata and the unsimulated status.qosClass."""
    copy = json.loads(json.dumps(stored).replace(stored["metadata"].get("uid", "UID"), "UID"))
    for field in SERVER_METADATA:
        copy["metadata"].pop(field, None)
    if copy["kind"] == "Pod":
        copy["status"].pop("qosClass", None)
    for field in ("spec", "status"):  # A real server prints these even if they are empty.
        if copy.get(field) == {}:
            del copy[field]
    return copy


def differences(simulated, real, path=""):
    """Lists the values that differ or that only one side has."""
    if isinstance(simulated, list) and isinstance(real, list):
        simulated, real = dict(enumerate(simulated)), dict(enumerate(real))
    if isinstance(simulated, dict) and isinstance(real, dict):
        return [difference for key in sorted({*simulated, *real})
                for difference in differences(simulated.get(key), real.get(key), f"{path}.{key}")]
    # A real server writes some zero values of a status, which mean the same as absent ones.
    if simulated == real or (path.startswith(".status.") and not simulated and not real):
        return []
    return [f"{path}: simulated {simulated!r}, real {real!r}"]


def as_request(stored):
    """Returns the object without the values that only a server may set."""
    sent = comparable(stored)
    if sent["kind"] == "Job" and not sent["spec"]["manualSelector"]:
        del sent["spec"]["selector"]
        for prefix in ("", "batch.kubernetes.io/"):
            del sent["spec"]["template"]["metadata"]["labels"][prefix + "controller-uid"]
    return sent


def random_namespace(number):
    """Yields random objects that affect Pod admission, then a Job and its Pod."""
    rng, name = random.Random(number), f"n{number}"

    def some(**fields):
        return {key: value for key, value in fields.items() if rng.random() < 0.6}

    def make(kind, own_name=name, **fields):
        scope = {} if kind.endswith("Class") else {"namespace": name}
        return {"kind": kind, "metadata": {"name": own_name, **scope}, **fields}

    def container(container_name):
        digest = "@sha256:" + "a" * 64
        image = rng.choice(["a", "a:1", "a:latest", "host:1/a", "a" + digest, "a:latest" + digest])
        amounts = some(cpu=rng.choice(QUANTITIES), memory=rng.choice(QUANTITIES))
        return {"name": container_name, "image": image,
                **some(resources=some(requests=amounts, limits=amounts))}

    def scheduling():
        timed = {"key": "node.kubernetes.io/unreachable", "operator": "Exists",
                 "effect": "NoExecute", "tolerationSeconds": rng.choice([10, 900])}
        return some(tolerations=rng.sample([*TOLERATIONS, timed], k=rng.randint(1, 3)),
                    nodeSelector={rng.choice("ab"): rng.choice("12")})

    for account in ("default", name):
        yield make("ServiceAccount", account, **some(imagePullSecrets=[{"name": account}]))
    yield make("PriorityClass", value=number, globalDefault=number == 40,
               **some(preemptionPolicy="Never"))
    yield make("RuntimeClass", handler="h",
               **some(overhead={"podFixed": {"cpu": "0.25"}}, scheduling=scheduling()))
    yield make("LimitRange", spec={"limits": [{"type": "Container", **some(
        max={"memory": "4096Mi"}, default={"cpu": "2000M"}, defaultRequest={"cpu": "0.1"},
        min={"ephemeral-storage": "1Mi"})}]})
    volumes = [{"name": "a"}, {"name": "b", "configMap": {"name": "b"}},
               {"name": "c", "projected": {"sources": [{"configMap": {"name": "c"}}]}}]
    pod = {"restartPolicy": "Never", "automountServiceAccountToken": False,
           "containers": [container("main")], **scheduling(),
           **some(initContainers=[container("init")], volumes=volumes, enableServiceLinks=False),
           **some(**{field: name if rng.random() < 0.95 else "missing" for field in
                     ("serviceAccountName", "priorityClassName", "runtimeClassName")})}
    yield make("Job", spec={"template": {"metadata": {"labels": {"a": "b"}}, "spec": pod},
                            **some(parallelism=2, completions=3, backoffLimit=0, suspend=True)})
    yield make("Pod", spec=pod)


def assert_same(pairs):
    """Fails if a simulated object differs from the real one that it is paired with."""
    found = set()
    for simulated, real in pairs:
        assert real["kind"] != "Status", (real, simulated)
        found.update(real["kind"] + difference
                     for difference in differences(comparable(simulated), comparable(real)))
    assert not found, "\n".join(sorted(found))


@pytest.mark.nightly
def test_the_objects_of_the_scenarios_are_stored_unchanged(stored_objects):
    stored = run([stored_objects, TREE / "scenarios"])
    assert {one["kind"] for one in stored} == KINDS
    for number, one in enumerate(stored):
        metadata = one["metadata"]
        metadata["namespace" if "namespace" in metadata else "name"] += f"-{number}"
    # Each Pod is sent without the objects that these plugins look up.
    real = store_in_real_server(
        map(as_request, stored),
        "--disable-admission-plugins=ServiceAccount,Priority,RuntimeClass")
    assert_same(zip(stored, real, strict=True))


def test_defaults_and_pod_admission_agree(create_objects):
    sent = [one for number in range(80) for one in random_namespace(number)]
    simulated = run([create_objects], (f"{one['kind']} {json.dumps(one)}" for one in sent))
    pairs = list(zip(simulated, store_in_real_server(sent), strict=True))
    for ours, real in pairs:
        assert ours.get("code") == real.get("code"), (ours, real)
    assert_same((ours["stored"], real) for ours, real in pairs if "stored" in ours)
    pods = [one for one in simulated if "within" in one]
    assert 50 < len(pods) < 80, "some Pods, but not most, must be rejected"
    for pod in pods:
        assert pod["within"], pod
        for change in pod["tolerated"]:
            # With a RuntimeClass, the order and redundant entries of tolerations are free.
            assert re.search(r"^node_name|^tolerations.* (swapped|shrinks)", change), pod


def test_added_and_dropped_fields_are_differences():
    for one, other in (({}, {"manualSelector": False}), ({}, {"resources": {}}), ([1], [1, 2])):
        assert differences({"spec": one}, {"spec": other})
        assert differences({"spec": other}, {"spec": one})
