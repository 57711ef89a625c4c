"""Controllers with bugs that a field-by-field comparison of end states cannot show."""

import os

from common import (
    CLAIM, FIXED, PROCESS_ID, back_up_once, case, decoded, digest, encoded, job_spec, memory,
    owned_by, pod_spec, timestamp, workload_spec)
from kube import Retry, apply, create, delete, ensure, get, name_of, patch, set_status


@case()
def version_copied(app):
    """Keeps a copy of a ConfigMap's resourceVersion.

    Unless FIXED, only the reconcile that changes the data updates the copy. If FIXED, each new
    process also changes the version, by an annotation.
    """
    data = {"image": app["spec"]["image"]}
    source = ensure("ConfigMap", "settings", data=data)
    holder = {"example.dev/holder": f"operator-{PROCESS_ID}"}
    is_changed = source["data"] != data
    if is_changed or (FIXED and source["metadata"].get("annotations") != holder):
        patch(source, {"annotations": holder} if FIXED else {}, data=data)
    version = {"source": source["metadata"]["resourceVersion"]}
    copy = ensure("ConfigMap", "reload", data=version)
    if copy["data"] != version and (FIXED or is_changed):
        patch(copy, data=version)


@case("PersistentVolumeClaim")
def volume_recreated(app):
    """Deletes and recreates its volume claim on every start."""
    if "prepared" not in memory and not FIXED:
        delete(get("PersistentVolumeClaim", "data"))
    memory["prepared"] = True
    ensure("PersistentVolumeClaim", "data", spec=CLAIM)
    set_status(app, phase="Ready")


@case()
def hidden_by_delete(app):
    """Creates a duplicate that the garbage collector removes together with the App."""
    back_up_once(app, owned_by(app))


@case()
def pods_not_rolled(app):
    """Rolls the Pods only in the reconcile that changed their ConfigMap."""
    wanted = {"image": get("App", name_of(app))["spec"]["image"]}
    settings = ensure("ConfigMap", "settings", data=wanted)
    annotations = {"restartedAt": timestamp(), **(wanted if FIXED else {})}
    changed = settings["data"] != wanted
    if changed:
        patch(settings, data=wanted)
    spec = workload_spec(1)
    spec["template"]["metadata"]["annotations"] = annotations
    workload = ensure("StatefulSet", "db", spec=spec)
    if FIXED:
        stored = workload["spec"]["template"]["metadata"]["annotations"]
        changed = stored["image"] != wanted["image"]
    if changed:
        patch(workload, spec=spec)


@case()
def copies_diverge(app):
    """Generates a new password for the second Secret if only the first one exists."""
    data = {"password": encoded(os.urandom(16).hex())}
    server = ensure("Secret", "server", data=data)
    ensure("Secret", "client", data=server["data"] if FIXED else data)
    set_status(app, phase="Ready")


@case()
def digest_diverges(app):
    """Stores the digest of a new password if only the Secret with the old one exists."""
    data = {"password": encoded(os.urandom(16).hex())}
    secret = ensure("Secret", "login", data=data)
    password = decoded((secret["data"] if FIXED else data)["password"])
    ensure("ConfigMap", "users", data={"admin": digest(password)})
    set_status(app, phase="Ready")


@case()
def read_error(app):
    """Takes a failed read for NotFound, and overwrites the password."""
    try:
        secret = get("Secret", "login")
    except Retry:
        if FIXED:
            raise
        secret = None
    if not secret:
        data = {"password": encoded(os.urandom(16).hex())}
        patch(ensure("Secret", "login", data=data), data=data)
    set_status(app, phase="Ready")


@case()
def default_password(app):
    """Generates a password only together with the ServiceAccount, and otherwise uses a default."""
    is_new = not get("ServiceAccount", "db")
    ensure("ServiceAccount", "db")
    password = os.urandom(16).hex() if is_new or FIXED else "changeme"
    ensure("Secret", "login", data={"password": encoded(password)})
    set_status(app, phase="Ready")


@case("Job")
def marks_late(app):
    """Records a Job only after creating it. The fix records it first, and may then lose it."""
    phase = get("App", name_of(app)).get("status", {}).get("phase")
    if phase is None:
        if FIXED:
            set_status(app, phase="Marked")
        ensure("Job", "step", spec=job_spec())
        set_status(app, phase="Started")
    elif phase == "Marked":
        set_status(app, phase="Started" if get("Job", "step") else "Unknown")


@case()
def unrecorded(app):
    """Records a migration only in the reconcile that starts it."""
    is_new = not get("ConfigMap", "migration-1")
    ensure("ConfigMap", "migration-1")
    if is_new or FIXED:
        set_status(app, migrationHistory="migration-1")
    set_status(app, phase="Ready")


@case()
def new_id(app):
    """Publishes another identifier than its database has, after every start."""
    database = ensure("ConfigMap", "database", data={"instance": PROCESS_ID})
    set_status(app, instanceID=database["data"]["instance"] if FIXED else PROCESS_ID)


@case("ConfigMap")
def early_sweep(app):
    """Sweeps the copies before it knows their sources, and then creates them again.

    See kubernetes-retired/hierarchical-namespaces#228.
    """
    if not FIXED and not memory:
        delete(get("ConfigMap", "policy"))
    memory["sources"] = True
    ensure("ConfigMap", "policy", data={"allow": "web"})


@case("Pod")
def partial_group(app):
    """Takes one Pod of a group for both. See volcano-sh/kthena#682."""
    for group in range(3):
        if FIXED or not get("Pod", f"group-{group}-entry"):
            for role in ("entry", "worker"):
                ensure("Pod", f"group-{group}-{role}", spec=pod_spec())


@case()
def created_once(app):
    """Creates its other children only together with the first one."""
    if FIXED or not get("ConfigMap", "main"):
        for name in ("main", "admin", "ping", "site"):
            ensure("ConfigMap", name)


@case()
def wrong_manager(app):
    """Unless FIXED, its recovery creates a ConfigMap that it otherwise applies.

    The content is the same, but a later apply cannot remove a key of the other field manager.
    """
    app = get("App", name_of(app))
    size = app["spec"]["size"]
    if app.setdefault("status", {}).get("size") == size:
        return
    members = {f"member-{i}": "up" for i in range(size)}
    if not FIXED and get("Secret", "login") and not get("ConfigMap", "members"):
        create("ConfigMap", "members", data=members)
    ensure("Secret", "login")
    apply("ConfigMap", "members", data=members)
    ensure("ServiceAccount", "db")
    set_status(app, phase="Ready", size=size)
