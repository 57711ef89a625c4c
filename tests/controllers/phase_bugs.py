"""Controllers whose writes differ only in their values."""

import os

import kube
from common import FIXED, case, job_spec, memory, owned_by, timestamp
from kube import create, ensure, get, name_of, patch, set_status

LONG_AGO = "2000-01-01T00:00:00Z"


def current(app):
    app = {"status": {}, **get("App", name_of(app))}
    return app, app["status"].get("phase")


@case()
def fails_at_once(app):
    """Gives up without any fault, and says so in the status field that $FIELD names."""
    ensure("ConfigMap", "settings")
    set_status(app, **{os.environ["FIELD"]: "Failed"})


@case()
def stuck_recovering(app):
    """Unless FIXED, only the process that has set the phase Recovering goes on from it."""
    app, phase = current(app)
    if phase is None or phase == "Creating" and not memory:
        memory["is_mine"] = True
        set_status(app, phase="Recovering" if phase else "Creating")
    if memory or FIXED:
        ensure("ConfigMap", "settings")
        set_status(app, phase="Ready")


@case()
def claims_repair(app):
    """Repairs at most once a day. Unless FIXED, it stores the time before it makes the repair."""
    log = ensure("ConfigMap", "log", data={"repaired": LONG_AGO})
    if not get("Secret", "login"):
        create("Secret", "login")
        create("ConfigMap", "settings")
    elif not get("ConfigMap", "settings") and log["data"]["repaired"][:10] != timestamp()[:10]:
        if FIXED:
            create("ConfigMap", "settings")
        patch(log, data={"repaired": timestamp()})
        ensure("ConfigMap", "settings")
    set_status(app, phase="Ready")


@case()
def claims_resumption(app):
    """A recovery stores the time with the usual state. Unless FIXED, the next one then waits."""
    log = ensure("ConfigMap", "log", data={"state": "Pending", "resumed": LONG_AGO})
    is_claimed = log["data"]["resumed"][:10] == timestamp()[:10]
    if log["data"]["state"] == "Pending":
        resumption = {"resumed": timestamp()} if get("Secret", "login") else {}
        ensure("Secret", "login")
        patch(log, data={"state": "Applying", **resumption})
    if FIXED or not is_claimed:
        ensure("ConfigMap", "settings")
    set_status(app, phase="Ready")


@case()
def notes_its_start(app):
    """Is correct. Each process stores the time of its start."""
    started = memory.setdefault("started", timestamp())
    log = ensure("ConfigMap", "log", data={"started": started})
    if log["data"]["started"] != started:
        patch(log, data={"started": started})
    set_status(app, phase="Ready")


@case()
def middle_phase(app):
    """Unless FIXED, it skips the migration after an error at the second of three phases."""
    app, phase = current(app)
    if phase is None:
        set_status(app, phase="Pending")
    elif phase == "Pending":
        try:
            set_status(app, phase="Migrating")
        except kube.Retry:
            memory["skips"] = not FIXED
            raise
    elif phase == "Migrating":
        if not memory.get("skips"):
            ensure("ConfigMap", "migrated")
        set_status(app, phase="Ready")


@case()
def claims_ready(app):
    """Says that it is ready whatever becomes of its Job. $GATE keeps the Pod from starting."""
    spec = {**job_spec(), "backoffLimit": 0}
    if gate := os.environ.get("GATE"):
        spec["template"]["spec"]["schedulingGates"] = [{"name": gate}]
    ensure("Job", "setup", owned_by(app), spec=spec)
    set_status(app, conditions=[{"type": "Ready", "status": "True"}])
