"""Correct controllers whose state or behaviour differs from the reference run after a fault."""

import sys
import time

import kube
from common import PROCESS_ID, case, digest, is_ready, memory, owned_by, timestamp, workload_spec
from kube import (Retry, apply, cache, call, create, delete, ensure, get, name_of, patch, path,
                  set_status, uid_of, watch)


@case()
def fine_counter(app):
    """Counts controller starts in the status."""
    ensure("ConfigMap", "settings")
    starts = memory.setdefault("starts", app["status"].get("starts", 0) + 1)
    set_status(app, phase="Ready", starts=starts)


@case()
def fine_holder(app):
    """Stores the process's random identity in the status."""
    ensure("ConfigMap", "settings")
    set_status(app, phase="Ready", holder=f"operator-{PROCESS_ID}")


@case()
def fine_version(app):
    """Copies a ConfigMap's resourceVersion, which a retry shifts, and a digest of it."""
    set_status(app, attempts=memory.setdefault("attempts", app["status"].get("attempts", 0) + 1))
    version = ensure("ConfigMap", "settings")["metadata"]["resourceVersion"]
    ensure("ConfigMap", "reload", data={"source": version, "sum": digest(version, "sha1")})
    set_status(app, phase="Ready")


@case()
def fine_time(app):
    """Puts a timestamp in Go's default format into a status message."""
    ensure("ConfigMap", "settings")
    if not app["status"]:
        now = time.strftime("%Y-%m-%d %H:%M:%S +0000 UTC", time.gmtime())
        set_status(app, phase="Ready", message=f"ready since {now}")


@case()
def fine_history(app):
    """Stores the outcomes of its last three attempts."""
    if app["status"].get("phase") == "Ready":
        return
    history = app["status"].get("history", [])[-2:]
    try:
        ensure("ConfigMap", "settings")
    except kube.TRANSIENT_ERRORS:
        set_status(app, history=history + ["failed"])
        raise
    set_status(app, phase="Ready", history=history + ["succeeded"])


@case()
def fine_order(app):
    """Lists its ConfigMaps in creation order, and continues after a failed create."""
    parts = list(app["status"].get("parts", []))
    for name in sorted({"left", "right"} - set(parts)):
        try:
            parts.append(name_of(ensure("ConfigMap", name)))
        except kube.TRANSIENT_ERRORS as error:
            print(error, flush=True)
    set_status(app, parts=parts)
    if len(parts) < 2:
        raise Retry("a part is missing")


@case(first_delay=90)
def fine_backoff(app):
    """Retries only after 90 seconds."""
    ensure("ConfigMap", "settings")
    set_status(app, phase="Ready")


@case()
def fine_exit(app):
    """Exits on any error, and relies on the kubelet to restart it."""
    try:
        ensure("ConfigMap", "settings")
        set_status({"status": {}, **get("App", name_of(app))}, phase="Ready")
    except kube.TRANSIENT_ERRORS as error:
        sys.exit(f"giving up: {error}")


@case()
def fine_expiry(app):
    """Expires after 30 minutes, which only a run with a restart reaches, and writes a heartbeat."""
    import calendar  # See wire.py.

    created = time.strptime(app["metadata"]["creationTimestamp"], "%Y-%m-%dT%H:%M:%SZ")
    if time.time() >= memory.get("due", 0):
        expired = time.time() - calendar.timegm(created) > 1800
        set_status(app, phase="Expired" if expired else "Ready", lastSync=timestamp())
        memory["due"] = time.time() + 119
    return 120


@case()
def records_origin(app):
    """Records whether it created or adopted its ConfigMap."""
    if "origin" not in memory:
        memory["origin"] = "Adopted" if get("ConfigMap", "settings") else "Created"
    ensure("ConfigMap", "settings")
    set_status(app, phase="Ready", origin=memory["origin"])


@case()
def fine_list_watch(app):
    """Expects the watch that follows a list to show only later events."""
    if app["status"]:
        return
    for _ in range(2):
        delete(get("ConfigMap", "scratch"))
        version = call("GET", path("ConfigMap"))["metadata"]["resourceVersion"]
        made = create("ConfigMap", "scratch")
        assert uid_of(next(watch("ConfigMap", version))["object"]) == uid_of(made)
    set_status(app, phase="Ready")


def ready_condition(app, holds, reason):
    """Keeps lastTransitionTime unless the status changes, as meta.SetStatusCondition does."""
    old = app["status"].get("conditions", [{}])[0]
    since = old["lastTransitionTime"] if old.get("status") == str(holds) else timestamp()
    return [{"type": "Ready", "status": str(holds), "reason": reason, "lastTransitionTime": since,
             "observedGeneration": app["metadata"]["generation"]}]


@case("Deployment")
def fine_apply(app):
    """Applies the cached spec, so a stale restart briefly restores the previous size."""
    spec = workload_spec(3 - app["spec"]["size"])
    spec["template"]["metadata"]["annotations"] = {"checksum": digest(app["spec"]["image"])}
    workload = apply("Deployment", "db", owned_by(app), spec=spec)
    is_up = workload.get("status", {}).get("readyReplicas") == spec["replicas"]
    set_status(app, conditions=ready_condition(app, is_up, "Observed"),
               inventory=[{"name": "db", "uid": uid_of(workload)}])


@case()
def fine_heartbeat(app):
    """Writes a heartbeat, the time of its next check and the duration of the last one."""
    began = time.monotonic()
    ensure("ConfigMap", "settings")
    if time.time() >= memory.get("due", 0):
        due = int(time.time()) + 60
        set_status(app, lastHeartbeatTime=timestamp(), nextCheck=due,
                   lastDuration=f"{(time.monotonic() - began) * 1000:.3f}ms")
        memory["due"] = due
    return memory["due"] - time.time() + 0.01


@case()
def fine_retries(app):
    """Counts failures, and keeps the last one in the status."""
    try:
        ensure("ConfigMap", "settings")
    except Retry as error:
        set_status(app, totalFailures=app["status"].get("totalFailures", 0) + 1,
                   lastFailure={"time": timestamp(), "message": str(error)},
                   conditions=ready_condition(app, False, "Retrying"))
        raise
    set_status(app, conditions=ready_condition(app, True, "Available"))


@case()
def fine_choice(app):
    """Picks one of two zones at random, and keeps it."""
    zone = app["status"].get("zone") or ("east", "west")[int(PROCESS_ID, 16) % 2]
    ensure("ConfigMap", "settings")
    set_status(app, zone=zone)


@case("Pod", "ConfigMap")
def fine_versioned(app):
    """Publishes the ready Pods in a file with a version, and logs each change of their number."""
    ensure("StatefulSet", "db", spec=workload_spec(app["spec"]["size"]))
    hosts = sorted(name for name, pod in cache["Pod"].items() if is_ready(pod))
    data = {"version": "1", "hosts": " ".join(hosts)}
    cached = cache["ConfigMap"].get("topology")
    topology = dict(cached or create("ConfigMap", "topology", data=data))
    if topology["data"]["hosts"] != data["hosts"]:
        patch(topology, data={**data, "version": str(int(topology["data"]["version"]) + 1)})
    log = app["status"].get("log", [])
    if not log or log[-1]["ready"] != len(hosts):
        log = [*log, {"ready": len(hosts), "time": timestamp()}]
    set_status(app, topologyVersion=int(topology["data"]["version"]), log=log,
               conditions=ready_condition(app, len(hosts) == app["spec"]["size"], "Observed"))


@case("Deployment")
def fine_transitions(app):
    """Numbers and logs the changes of its condition. It reads without a cache."""
    workload = ensure("Deployment", "db", owned_by(app), spec=workload_spec(1))
    is_up = workload["status"].get("readyReplicas") == 1
    conditions = ready_condition(app, is_up, "Observed")
    if conditions != app["status"].get("conditions"):
        set_status(app, conditions=conditions, serial=app["status"].get("serial", 0) + 1,
                   log=[{"up": is_up, "time": timestamp()}, *app["status"].get("log", [])])


@case()
def fine_last_error(app):
    """Keeps the text of its last error, and counts its errors, whichever request failed."""
    try:
        ensure("ConfigMap", "settings")
        set_status(app, conditions=ready_condition(app, True, "Available"))
    except Retry as error:
        app = {"status": {}, **get("App", name_of(app))}
        set_status(app, lastError=f"HTTP {error.code}", errors=app["status"].get("errors", 0) + 1)
        raise
