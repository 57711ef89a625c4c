"""Controllers whose bugs leave every Pod healthy and every resource ready."""

import os
import time

from application_bugs import add_members, web
from common import (CLAIM, CLOUD, FIXED, case, encoded, is_ready, job_spec, keep_pod, memory,
                    owned_by, pod_spec)
from failure_bugs import report
from kube import Retry, apply, call, create, ensure, get, patch, set_status, uid_of


def stamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def count_pods(app, pod):
    """Returns how many Pods the App has had, with this one."""
    if app["status"].get("pod") != uid_of(pod):
        set_status(app, pod=uid_of(pod), pods=app["status"].get("pods", 0) + 1)
    return app["status"]["pods"]


@case("Pod")
def abandons_claim(app):
    """Gives each replacement of its Pod a new claim."""
    pod = get("Pod", "db")
    number = 0 if FIXED else app["status"].get("pods", 0)
    if not pod:
        ensure("PersistentVolumeClaim", f"data-{number}", spec=CLAIM)
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": f"data-{number}"}}
    pod = keep_pod("db", owned_by(app), spec=pod_spec(volumes=[volume]))
    count_pods(app, pod)
    report(app, is_ready(pod))


@case("Pod", "Job")
def renames_migration(app):
    """Migrates again for each Pod. If it is fixed, the later Jobs only let that Pod join."""
    ensure("PersistentVolumeClaim", "data", spec=CLAIM)
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
    pod = keep_pod("db", owned_by(app), spec=pod_spec(volumes=[volume]))
    number, spec = count_pods(app, pod), job_spec()
    name = f"migrate-{number}"
    spec["template"]["spec"]["containers"][0]["args"] = [
        "join" if FIXED and number > 1 else "migrate", f"--log={name}"]
    ensure("Job", name, owned_by(app), spec=spec)
    report(app, is_ready(pod))


@case("Pod")
def stays_read_only(app):
    """Turns writes off for a replacement, and never on again. The name of the leader may change."""
    pod = keep_pod("db", owned_by(app), spec=pod_spec())
    number = count_pods(app, pod)
    is_writable = number == 1 or FIXED and is_ready(pod)
    apply("ConfigMap", "settings", owned_by(app),
          data={"writes": "on" if is_writable else "off", "epoch": str(number)})
    report(app, is_ready(pod))


@case()
def error_is_absence(app):
    """Takes a failed lookup for a folder that is missing."""
    try:
        folders = web("GET", "/folders")
    except Retry:
        if FIXED:
            raise
        folders = []
    if not folders:
        web("POST", "/folders", {"title": "sales"})
    report(app, True)


@case()
def lost_lookup(app):
    """Takes a lookup whose connection has ended for a cloud that has no network."""
    try:
        networks = call("GET", "/", server=CLOUD)
    except ConnectionError:
        if FIXED:
            raise
        networks = {}
    if not networks:
        call("POST", "/main", server=CLOUD)
    report(app, True)


@case("Pod")
def drops_command(app):
    """Drops the error of a command to its application, and records that the work is done."""
    pod = keep_pod("db-0", owned_by(app), spec=pod_spec())
    if app["status"].get("phase") == "Ready" or not is_ready(pod):
        return
    try:
        add_members(pod["status"]["podIP"])
    except ConnectionError:
        if FIXED:
            raise
    set_status(app, phase="Ready")


def each_tick(app, back_up):
    report(app, True)
    ensure("ConfigMap", "settings", owned_by(app))
    tick = int(time.time()) // 300 * 300
    if get("App", "main")["status"].get("lastBackup") != stamp(tick):
        back_up(tick)
        set_status(app, lastBackup=stamp(tick))
    return tick + 301 - time.time()


@case()
def ticks_twice(app):
    """Gives each periodic claim a random name, and records its time afterwards."""
    def back_up(tick):
        if FIXED:
            ensure("PersistentVolumeClaim", f"backup-{tick}", spec=CLAIM)
        else:
            create("PersistentVolumeClaim", "backup-", spec=CLAIM)
    return each_tick(app, back_up)


@case()
def forgets_target(app):
    """Keeps the target of its periodic backups in memory, from the App's first reconcile."""
    if FIXED or not app["status"]:
        memory["target"] = "offsite"
    return each_tick(app, lambda tick: ensure("ConfigMap", f"backup-{tick}", data={
        "target": memory.get("target", "local"), "id": os.urandom(4).hex(), "tick": str(tick)}))


@case()
def ticks_at_each_start(app):
    """Is correct: it takes a backup whenever it starts, and then every five minutes."""
    report(app, True)
    ensure("ConfigMap", "settings", owned_by(app))
    if time.time() >= memory.get("due", 0):
        create("PersistentVolumeClaim", "backup-", spec=CLAIM)
        memory["due"] = time.time() + 300
    return max(1, memory["due"] - time.time())


@case()
def postpones_rotation(app):
    """Stores each start as the last rotation. Its time of the last start moves in both forms."""
    now = int(time.time())
    secret = ensure("Secret", "login", data={"password": encoded(os.urandom(8).hex())})
    last = app["status"].get("lastRotation", now) if FIXED or memory else now
    if now >= last + 30 * 86400:
        patch(secret, data={"password": encoded(os.urandom(8).hex())})
        last = now
    set_status(app, phase="Ready", lastRotation=last, started=memory.setdefault("started", now))
    return last + 30 * 86400 - now + 1


@case()
def counts_twice(app):
    """Raises a total by $AMOUNT before it marks the generation as billed."""
    generation = app["metadata"]["generation"]
    app = {"status": {}, **get("App", "main")}
    if app["status"].get("billed") != generation:
        credits = app["status"].get("credits", 0) + int(os.environ["AMOUNT"])
        if not FIXED:
            set_status(app, credits=credits)
        ensure("ConfigMap", "settings", owned_by(app))
        set_status(app, phase="Ready", billed=generation, credits=credits)


@case()
def revokes_briefly(app):
    """Unless FIXED, each process removes a grant and restores it, although it is right already."""
    for attempt in range(0 if memory.get("has granted") else 2):
        time.sleep(1)  # The restarted run then outlasts the reference run.
        if attempt and not FIXED:
            web("DELETE", "/grant")
        web("PUT", "/grant", ["connect"])
    memory["has granted"] = True
    report(app, True)
