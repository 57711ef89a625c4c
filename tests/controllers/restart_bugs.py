"""Controllers that rely on their memory, on their Pod, or on what the kubelet does with a Pod."""

import os
import time

from common import FIXED, case, is_ready, keep_pod, memory, owned_by, pod_spec
from kube import (TRANSIENT_ERRORS, create, delete, ensure, get, is_terminating, list_objects,
                  name_of, patch, set_status, uid_of)

POD = os.environ.get("POD_NAME", "")
MARKER = os.environ.get("SCRATCH", "") + "/done"


def retry(action):
    """Repeats `action` each second until it returns a true value."""
    while True:
        try:
            if action():
                return
        except TRANSIENT_ERRORS:
            pass
        time.sleep(1)


def find_children():
    memory["mine"] = {name_of(one) for one in list_objects("ConfigMap")}
    return True


@case(start=lambda: retry(find_children))
def forgets_child(app):
    """After a lost response, it never learns that it owns its child, and never updates that."""
    data = {"size": str(app["spec"]["size"])}
    settings = get("ConfigMap", "settings")
    if not settings:
        settings = create("ConfigMap", "settings", owned_by(app), data=data)
        memory["mine"].add("settings")
    if settings["data"] != data and (FIXED or "settings" in memory["mine"]):
        patch(settings, data=data)
    set_status(app, phase="Ready")


@case()
def claim_names_pod(app):
    """A claim names the Pod that is at work. Unless FIXED, no other Pod takes it over."""
    if app["status"].get("phase") or (not FIXED and app["status"].get("worker", POD) != POD):
        return
    set_status(app, worker=POD)
    ensure("ConfigMap", "settings", owned_by(app))
    set_status(app, phase="Ready", worker=None)


def mark_done():
    with open(MARKER, "w", encoding="utf-8") as file:
        file.write("done")


@case()
def marks_file_early(app):
    """A file says that the work is done. Unless FIXED, it is written before the work."""
    if not os.path.exists(MARKER):
        if not FIXED:
            mark_done()
        ensure("ConfigMap", "settings", owned_by(app))
        mark_done()
    set_status(app, phase="Ready")


@case()
def hourly_file(app):
    """Writes a file after an hour, which is beyond the default horizon."""
    set_status(app, phase="Ready")
    seconds = memory.setdefault("due", time.monotonic() + 3600) - time.monotonic()
    if seconds > 0:
        return seconds
    mark_done()
    ensure("ConfigMap", "settings", owned_by(app))


@case()
def trusts_empty_dir(app):
    """Keeps a random name in a file. Unless FIXED, a new Pod makes another object."""
    if not os.path.exists(MARKER):
        names = [name_of(one) for one in list_objects("ConfigMap") if FIXED]
        with open(MARKER, "w", encoding="utf-8") as file:
            file.write(next((name for name in names if name.startswith("backup-")),
                            "backup-" + os.urandom(4).hex()))
    with open(MARKER, encoding="utf-8") as file:
        ensure("ConfigMap", file.read(), owned_by(app))
    set_status(app, phase="Ready")


def lead_for_life():
    """Elects a leader as operator-lib does: the lock lasts as long as the Pod that owns it."""
    pod = get("Pod", POD)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": POD, "uid": uid_of(pod)}
    lock = ensure("ConfigMap", "operator-lock", {"ownerReferences": [owner]})
    memory["uid"] = uid_of(pod)
    return lock["metadata"]["ownerReferences"][0]["uid"] == uid_of(pod)


@case(start=lambda: retry(lead_for_life))
def fine_own_pod(app):
    """Is correct. It leads for the life of its Pod, and stores that Pod's name and UID."""
    ensure("Lease", "member-" + POD, spec={"holderIdentity": POD})
    keep_pod("db", {**owned_by(app), "annotations": {"creator": POD}}, spec=pod_spec())
    set_status(app, phase="Ready", leader=f"{POD}/{memory['uid']}")


@case("Pod")
def unused_volume(app):
    """Is correct. No container mounts the volume whose ConfigMap is missing."""
    volumes = [{"name": "spare", "configMap": {"name": "absent"}}]
    pod = keep_pod("db", owned_by(app), spec=pod_spec(volumes=volumes))
    set_status(app, phase="Ready" if is_ready(pod) else "Starting")


@case("Pod")
def awaits_init_container(app):
    """An init container does the work. Unless FIXED, a Pod that vanishes meanwhile stays away."""
    phase, pod = app["status"].get("phase"), get("Pod", "setup")
    if phase == "Ready":
        delete(pod)
    elif pod is None and (FIXED or phase is None):
        work = [{"name": "work", "image": "setup:1"}]
        create("Pod", "setup", owned_by(app),
               spec=pod_spec(restartPolicy="OnFailure", initContainers=work))
    elif pod and not is_terminating(pod):
        statuses = pod["status"].get("initContainerStatuses", [])
        is_done = statuses and "terminated" in statuses[0]["state"]
        set_status(app, phase="Ready" if is_done else "Working")
