"""Controllers with bugs that appear or disappear only as time passes."""

import os
import time

import kube
import threads
import wire
from common import CLAIM, FIXED, PROCESS_ID, back_up_once, case, memory, timestamp
from kube import ensure, get, name_of, patch, set_status

LEADER_ANNOTATION = "control-plane.alpha.kubernetes.io/leader"
LOCK_SECONDS = 60


def remaining(timer, seconds):
    """Starts `timer` unless it is running. Returns its remaining seconds, or 0 once it is due."""
    return max(0, memory.setdefault(timer, time.monotonic() + seconds) - time.monotonic())


@case()
def requeue_after(app):
    """Makes its unsafe write five minutes after the first reconcile."""
    return remaining("backup", 300) or back_up_once(app)


@case(start=lambda: time.sleep(120))
def slow_start(app):
    """Sleeps for two minutes before its first request, then makes an unsafe write."""
    back_up_once(app)


@case()
def heartbeat(app):
    """Makes an unsafe write, and updates a timestamp in the status every minute."""
    back_up_once(app)
    if wait := remaining("heartbeat", 60):
        return wait
    set_status(app, lastSync=timestamp())
    del memory["heartbeat"]
    return remaining("heartbeat", 60)


@case()
def heals_late(app):
    """Reports Ready before creating its ConfigMap. Only a resync after ten minutes repairs that."""
    wait = remaining("resync", 600)
    if FIXED or not wait or app["status"].get("phase") != "Ready":
        set_status(app, phase="Ready")
        ensure("ConfigMap", "settings")
    return wait


def take_lock():
    """Acquires or renews a ConfigMap lock as client-go did. Returns whether it succeeded."""
    record = {"holderIdentity": PROCESS_ID, "leaseDurationSeconds": LOCK_SECONDS,
              "renewTime": timestamp()}
    metadata = {"annotations": {LEADER_ANNOTATION: wire.to_json(record)}}
    try:
        lock = ensure("ConfigMap", "leader", metadata)
        stored = lock["metadata"]["annotations"][LEADER_ANNOTATION]
        # Another holder's record expires LOCK_SECONDS after this process first saw it.
        holder = wire.from_json(stored)["holderIdentity"]
        if holder != PROCESS_ID and remaining(stored, LOCK_SECONDS):
            return False
        patch(lock, metadata)
        return True
    except kube.TRANSIENT_ERRORS:
        return False


@case()
def configmap_lock(app):
    """Repeats an unsafe write, but only after the previous process's lock has expired."""
    def renew():
        while take_lock():
            time.sleep(LOCK_SECONDS / 3)
        os._exit(1)

    if "elected" not in memory:
        while not take_lock():
            time.sleep(LOCK_SECONDS / 3)
        memory["elected"] = True
        threads.start(renew)
    back_up_once(app)


@case()
def hourly_timer(app):
    """Makes its unsafe write after an hour, which is beyond the default horizon."""
    set_status(app, phase="Ready")
    return remaining("backup", 3600) or back_up_once(app)


@case()
def gives_up(app):
    """Polls every ten seconds. Unless FIXED, 15 polls without its lost session delete the data."""
    app = get("App", name_of(app))
    if not app.setdefault("status", {}):
        ensure("PersistentVolumeClaim", "data", spec=CLAIM)
        memory["session"] = True
        set_status(app, phase="Ready")
    if not remaining("poll", 10):
        del memory["poll"]
        memory["failed"] = 0 if FIXED or "session" in memory else memory.get("failed", 0) + 1
        if memory["failed"] == 15:
            kube.delete(get("PersistentVolumeClaim", "data"))
    return remaining("poll", 10)


def has_polled(times, seconds):
    """Counts polls that neither print nor send a request. Returns whether they are complete."""
    if not remaining("poll", seconds):
        del memory["poll"]
        memory["polls"] = memory.get("polls", 0) + 1
    return memory.get("polls", 0) >= times


@case()
def probation(app):
    """Unless FIXED, a resumed setup starts polls, of which the tenth deletes the data."""
    app = get("App", name_of(app))
    if not app.setdefault("status", {}):
        is_resumed = get("Secret", "login") and not get("ConfigMap", "settings")
        memory["suspect"] = is_resumed and not FIXED
        ensure("PersistentVolumeClaim", "data", spec=CLAIM)
        ensure("Secret", "login")
        ensure("ConfigMap", "settings")
        ensure("ServiceAccount", "db")
        set_status(app, phase="Ready")
    if not memory.get("suspect"):
        return None
    if not has_polled(10, 10):
        return remaining("poll", 10)
    memory["suspect"] = False
    kube.delete(get("PersistentVolumeClaim", "data"))
    return None


@case()
def gives_up_silently(app):
    """Like gives_up, but it reads only its cache."""
    if not app["status"]:
        ensure("PersistentVolumeClaim", "data", spec=CLAIM)
        memory["session"] = True
        set_status(app, phase="Ready")
    if has_polled(15, 10) and not FIXED and "session" not in memory:
        memory["session"] = True
        kube.delete(get("PersistentVolumeClaim", "data"))
    return remaining("poll", 10)


@case("ConfigMap")
def fine_debounced(app):
    """Correct. It adopts a leftover ConfigMap once ten silent polls have seen it."""
    if app["status"]:
        return None
    is_leftover = "settings" in kube.cache["ConfigMap"] and "is_mine" not in memory
    if is_leftover and not has_polled(10, 3):
        return remaining("poll", 3)
    memory["is_mine"] = True
    ensure("ConfigMap", "settings")
    set_status(app, phase="Ready")
    return None


@case()
def skips_snapshot(app):
    """Goes on after a failure to store a periodic snapshot, which `try` cannot notice."""
    if os.environ["SETTINGS"]:
        ensure("ConfigMap", "settings")
    set_status(app, phase="Ready")
    tick = int(time.time()) // 60 * 60
    if memory.get("tick") != tick:
        memory["tick"] = tick
        ensure("Secret", f"snapshot-{tick}")
    return 60
