"""Controllers that leave something behind, block a deletion, or overwrite a shared list."""

import os
import time
from typing import Any

from common import FIXED, add_finalizer, case, owned_by, workload_spec
from kube import Retry, call, ensure, get, is_terminating, name_of, patch, path, set_status

Object = dict[str, Any]
NODE = "/api/v1/nodes/worker"  # See objects/shared.yaml.


@case()
def leaves_child(app: Object) -> None:
    """Only the fixed form owns its children."""
    owner = owned_by(app) if FIXED else None
    ensure("ConfigMap", name_of(app), owner)
    ensure("Deployment", name_of(app), owner, spec=workload_spec(1))
    ensure("Lease", "lock")
    set_status(app, phase="Ready")


def keep_taint(key: str, is_wanted: bool) -> None:
    node = call("GET", NODE)
    taints = node["spec"].get("taints", [])
    others = [one for one in taints if one["key"] != key]
    if is_wanted != (others != taints):
        own = [{"key": key, "effect": "NoSchedule"}] * is_wanted
        metadata = {"resourceVersion": node["metadata"]["resourceVersion"],
                    "annotations": {key: "yes" if is_wanted else None}}
        call("PATCH", NODE, {"metadata": metadata, "spec": {"taints": own + others}})


@case()
def leaves_taint(app: Object) -> None:
    """Taints a Node. The faulty form removes that taint only if a first attempt has failed."""
    add_finalizer(app)
    if not is_terminating(app):
        keep_taint(name_of(app), True)
        set_status(app, phase="Ready")
        return
    try:
        if FIXED:
            keep_taint(name_of(app), False)
        patch(app, {"finalizers": None})
    except Retry:
        keep_taint(name_of(app), False)
        raise


@case()
def blocks_namespace(app: Object) -> float | None:
    """Its finalizer stores a record, which a terminating namespace forbids.

    The fixed form then gives up. With $KEEP, it first waits for that many seconds.
    """
    add_finalizer(app)
    if not is_terminating(app):
        set_status(app, phase="Ready")
        return None
    if "KEEP" in os.environ:
        import calendar  # See wire.py.

        deleted = time.strptime(app["metadata"]["deletionTimestamp"], "%Y-%m-%dT%H:%M:%SZ")
        if (left := calendar.timegm(deleted) + int(os.environ["KEEP"]) - time.time()) > 0:
            return left
    try:
        ensure("ConfigMap", "farewell", owned_by(app))
    except Retry as error:
        if "being terminated" not in str(error):
            raise
        if not FIXED:
            print("level=error", error, flush=True)
            return 60
    patch(app, {"finalizers": None})
    return None


@case()
def never_releases(app: Object) -> None:
    """Never removes its finalizer."""
    add_finalizer(app)
    set_status(app, phase="Ready")


@case()
def overwrites_lists(app: Object) -> None:
    """Adds to two shared lists and to two of its own. The fixed form locks the shared ones."""
    def add(obj: Object, metadata: Object, **fields: Any) -> None:
        if FIXED:
            patch(obj, metadata, **fields)
        else:
            obj.update(call("PATCH", path(obj["kind"], name_of(obj)),
                            {"metadata": metadata, **fields}))

    if not app["metadata"].get("finalizers"):
        add(app, {"finalizers": ["example.dev/cleanup"]})
    account = get("ServiceAccount", "shared")
    for name in "pull", "push":
        if {"name": name} not in account["imagePullSecrets"]:
            add(account, {}, imagePullSecrets=[*account["imagePullSecrets"], {"name": name}])
    if "secrets" not in ensure("ServiceAccount", "own"):
        call("PATCH", path("ServiceAccount", "own"), {"secrets": [{"name": "token"}]})
    if not app["status"]:
        call("PATCH", path("App", name_of(app)) + "/status",
             {"status": {"phase": "Ready", "accounts": ["own"]}})
