"""The registry of controllers, and the helpers that they share."""

import binascii
import os
import sys
import time

from kube import (TRANSIENT_ERRORS, create, delete, ensure, get, is_terminating, name_of, patch,
                  set_status, uid_of)

FIXED = sys.argv[2:] == ["fixed"]
PROCESS_ID = os.urandom(8).hex()
CLOUD = "127.0.0.1:18099"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
CASES = {}
memory = {}  # State that is lost on restart.


def case(*kinds, first_delay=0.02, start=None):
    """Registers a reconcile function. See kube.run for `kinds` and `first_delay`.

    The process calls `start` before its first request.
    """
    def register(reconcile):
        CASES[reconcile.__name__.replace("_", "-")] = (reconcile, kinds, first_delay, start)
        return reconcile
    return register


def log_damage(occurred, text):
    """Logs once that the bug took effect, for comparison with a finding during a replay."""
    if occurred and text not in memory:
        memory[text] = True
        print("damage:", text, flush=True)


def encoded(text):
    return binascii.b2a_base64(text.encode(), newline=False).decode()


def decoded(text):
    return binascii.a2b_base64(text).decode()


def digest(text, algorithm="sha256"):
    import hashlib  # See wire.py.

    return hashlib.new(algorithm, text.encode()).hexdigest()


def timestamp():
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime()) + f".{time.time_ns() % 10**9:09}Z"


def pod_spec(image="db:1", **fields):
    """With $PROBE, a long-running Pod has a readiness probe, and so becomes ready later."""
    container = {"name": "main", "image": image}
    if "PROBE" in os.environ and "restartPolicy" not in fields:
        container["readinessProbe"] = {"tcpSocket": {"port": 3000}}
    return {"containers": [container], **fields}


def job_spec():
    return {"template": {"spec": pod_spec(restartPolicy="Never")}}


def workload_spec(replicas):
    labels = {"app": "db"}
    template = {"metadata": {"labels": labels}, "spec": pod_spec()}
    return {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}


def has_ready_condition(pod):
    conditions = pod["status"].get("conditions", [])
    return any(item["type"] == "Ready" and item["status"] == "True" for item in conditions)


def is_ready(pod):
    return has_ready_condition(pod) and not is_terminating(pod)


def keep_pod(name, metadata=None, **fields):
    """Like ensure, but also deletes a Failed Pod, so that the next reconcile replaces it."""
    pod = ensure("Pod", name, metadata, **fields)
    if pod["status"]["phase"] == "Failed":
        delete(pod)
    return pod


def add_finalizer(app):
    if not is_terminating(app) and not app["metadata"].get("finalizers"):
        patch(app, {"finalizers": ["example.dev/cleanup"]})


def take_lease():
    """Acquires or renews a five-second Lease. Returns whether it succeeded."""
    metadata = {"annotations": {"renewed": str(time.time())}}
    try:
        lease = ensure("Lease", "leader", metadata, spec={"holderIdentity": PROCESS_ID})
        age = time.time() - float(lease["metadata"]["annotations"]["renewed"])
        if lease["spec"]["holderIdentity"] != PROCESS_ID and age < 5:
            return False
        patch(lease, metadata, spec={"holderIdentity": PROCESS_ID})
        return True
    except TRANSIENT_ERRORS:
        return False


def owned_by(app):
    owner = {"apiVersion": "example.dev/v1", "kind": "App", "name": name_of(app)}
    return {"ownerReferences": [{**owner, "uid": uid_of(app)}]}


def back_up_once(app, metadata=None):
    """Creates a ConfigMap, then records that. Unless FIXED, a retry creates a second one."""
    app = get("App", name_of(app))
    if not app or app.setdefault("status", {}).get("backedUp"):
        return
    if FIXED:
        ensure("ConfigMap", "backup", metadata)
    else:
        create("ConfigMap", "backup-", metadata)
    set_status(app, backedUp=True)
