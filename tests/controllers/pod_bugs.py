"""Controllers whose bug needs a certain failure of a Pod at a certain moment."""

import os
import time

import kube
from common import FIXED, case, is_ready, keep_pod, log_damage, memory, owned_by, pod_spec
from kube import (Retry, create, delete, ensure, get, is_terminating, list_objects, name_of, patch,
                  set_status)

NAMES = ("db-0", "db-1")


def report(app, pods):
    set_status(app, phase="Ready" if sum(map(is_ready, pods)) == len(NAMES) else "Waiting")


def has_failed(pod):
    return pod["status"]["phase"] == "Failed"


@case("Pod")
def fails_while_down(app):
    """Replaces a Pod that it sees fail, but not one that had failed before it started."""
    pods = [ensure("Pod", name, owned_by(app), spec=pod_spec()) for name in NAMES]
    for pod in pods:
        if not has_failed(pod):
            memory[kube.uid_of(pod)] = "seen alive"
        elif FIXED or kube.uid_of(pod) in memory:
            delete(pod)
    report(app, pods)


@case("Pod")
def awaits_lost_pod(app):
    """Waits until it has seen each Pod that it has created. Only the fixed form gives up."""
    awaited = memory.setdefault("awaited", {})
    pods = {name_of(pod): pod for pod in list_objects("Pod")}
    for name, since in list(awaited.items()):
        if name in pods or (FIXED and time.monotonic() > since + 60):
            del awaited[name]
    if awaited:
        return 70
    for name in NAMES:
        if name not in pods:
            create("Pod", name, owned_by(app), spec=pod_spec())
            awaited[name] = time.monotonic()
        elif has_failed(pods[name]):
            delete(pods[name])
    report(app, pods.values())
    return None


def ensure_service(app):
    """Unless FIXED, only logs a failure."""
    if get("Service", "db"):
        return
    try:
        create("Service", "db", owned_by(app), spec={"clusterIP": "None"})
    except Retry as error:
        if FIXED:
            raise
        log_damage(True, f"no Service: {error}")


@case("Pod")
def logs_and_forgets(app):
    """Only logs a failure to create its Service. The event of the ready Pod hides a short one."""
    pod = keep_pod("db", owned_by(app), spec=pod_spec())
    ensure_service(app)
    set_status(app, phase="Ready" if is_ready(pod) else "Waiting")


@case("Pod")
def backs_off(app):
    """Is correct. Each failure in a row doubles its delay from 5 ms, as in client-go."""
    pods = [keep_pod(f"db-{number}", owned_by(app), spec=pod_spec()) for number in range(4)]
    try:
        set_status(app, phase="Ready" if all(map(is_ready, pods)) else "Waiting")
    except Retry:
        memory["failures"] = memory.get("failures", 0) + 1
        return 0.005 * 2 ** (memory["failures"] - 1)
    memory["failures"] = 0
    return None


@case("Pod")
def starts_many_pods(app):
    """Starts Pods in turn for minutes, and meanwhile tries for two minutes to create a Service."""
    pods = (keep_pod(f"db-{number}", owned_by(app), spec=pod_spec()) for number in range(10))
    set_status(app, phase="Ready" if all(map(is_ready, pods)) else "Waiting")
    attempts = memory.setdefault("attempts", [])
    if get("Service", "db") or len(attempts) == 5:
        return None
    if not attempts or time.monotonic() >= attempts[-1] + 30:
        attempts.append(time.monotonic())
        create("Service", "db", owned_by(app), spec={"clusterIP": "None"})
    return 5


@case("Pod")
def forgets_in_a_group(app):
    """Like logs_and_forgets, with Pods whose events cause more than ten attempts."""
    pods = [keep_pod(f"db-{number}", owned_by(app), spec=pod_spec()) for number in range(4)]
    ensure_service(app)
    set_status(app, phase="Ready" if all(map(is_ready, pods)) else "Waiting")


@case("Pod")
def awaits_pending_pod(app):
    """Replaces an outdated Pod only once it has started, so a bad image blocks the rollback."""
    image = os.environ.get("IMAGE", "{}").format(app["spec"]["image"])
    pods = [keep_pod(name, owned_by(app), spec=pod_spec(image)) for name in NAMES]
    outdated = [pod for pod in pods if pod["spec"]["containers"][0]["image"] != image]
    for pod in outdated:
        is_stuck = not is_ready(pod) and (FIXED or pod["status"]["phase"] != "Pending")
        if is_stuck or all(map(is_ready, pods)):
            delete(pod)
            break
    report(app, [pod for pod in pods if pod not in outdated])


@case("Pod")
def restarts_before_upgrade(app):
    """Is correct. Before an upgrade, it restarts its Pod once with the old image, to drain it."""
    app = {"status": {}, **get("App", name_of(app))}
    wanted = app["spec"]["image"]
    running = app["status"].get("running", wanted)
    drains = running != wanted and app["status"].get("drainedFor") != wanted
    image, mode = (running, "drain") if drains else (wanted, "serve")
    metadata = {**owned_by(app), "annotations": {"mode": mode}}
    pod = keep_pod("db-0", metadata, spec=pod_spec(image))
    has_image = pod["spec"]["containers"][0]["image"] == image
    if not has_image or pod["metadata"]["annotations"]["mode"] != mode:
        delete(pod)
        set_status(app, phase="Updating")
    elif not is_ready(pod):
        set_status(app, phase="Updating")
    elif drains:
        set_status(app, phase="Updating", drainedFor=wanted)
    else:
        set_status(app, phase="Ready", running=wanted, drainedFor=None)


@case("Pod")
def unready_is_final(app):
    """Takes a member that has become unready for lost, and never looks at it again."""
    pods = [keep_pod(name, owned_by(app), spec=pod_spec()) for name in NAMES]
    for pod in pods:
        uid = kube.uid_of(pod)
        if is_ready(pod):
            memory.setdefault(uid, "ready")
        elif uid in memory and not FIXED:
            memory[uid] = "lost"
    report(app, [pod for pod in pods if memory.get(kube.uid_of(pod)) != "lost"])


@case("Pod")
def restarts_starting_pod(app):
    """Gives a dying member 15 s, and then deletes whichever unready Pod has its name."""
    timers = memory.setdefault("timers", {})
    pods = {name: keep_pod(name, owned_by(app), spec=pod_spec()) for name in NAMES}
    for name, pod in pods.items():
        if is_terminating(pod) and kube.uid_of(pod) not in memory:
            memory[kube.uid_of(pod)] = "timed"
            timers[name] = (time.monotonic() + 15, kube.uid_of(pod))
    for name, (due, uid) in list(timers.items()):
        if time.monotonic() < due:
            continue
        pod = pods[name]
        if not is_ready(pod) and (not FIXED or kube.uid_of(pod) == uid):
            memory[kube.uid_of(pod)] = "timed"
            delete(pod)
        del timers[name]
    report(app, pods.values())
    return 3 if timers else None


@case("Pod", "ConfigMap")
def latched(app):
    """Turns writes off for good when a member fails."""
    settings = ensure("ConfigMap", "settings", owned_by(app), data={"writes": "on"})
    if any(map(has_failed, list_objects("Pod"))):
        patch(settings, data={"writes": "off"})
    pods = [keep_pod(name, owned_by(app), spec=pod_spec()) for name in NAMES]
    report(app, pods)


@case("Pod")
def named_with_prefix(app):
    """Its Pod has the App's name, and a generateName without any effect. Unless FIXED, the Pod's
    replacement lacks a label."""
    label = {"statefulset.kubernetes.io/pod-name": name_of(app)}
    labels = {} if app["status"] and not FIXED else label
    metadata = {"labels": labels, "generateName": name_of(app) + "-"}
    ensure("ConfigMap", "settings", owned_by(app))
    pod = keep_pod(name_of(app), {**owned_by(app), **metadata}, spec=pod_spec())
    if is_ready(pod):
        set_status(app, phase="Ready")
