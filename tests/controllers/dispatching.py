"""A controller for the tests of the durable-write table. $FORM selects a change to it."""

import os

from common import case, encoded, job_spec, owned_by, timestamp
from kube import ensure, get, name_of, set_status

FORM = os.environ.get("FORM", "")
WORD = "Swordfishes"


def set_up(app):
    for name in sorted(("red", "green", "blue"), key=lambda _: os.urandom(1)):
        ensure("ConfigMap", name, owned_by(app))
    ensure("Secret", "login", owned_by(app), data={"password": encoded(WORD)})


def dispatch(app):
    """Marks the work and then starts it, so that it never runs twice."""
    if FORM == "creates-first":
        ensure("Job", "run", owned_by(app), spec=job_spec())
    message = "starting" if FORM == "other-message" else "dispatching"
    set_status(app, dispatched=True, message=message, markedAt=timestamp())
    ensure("Job", "run", owned_by(app), spec=job_spec())


@case("Job")
def dispatches(cached):
    app = get("App", name_of(cached))
    status, job = app.setdefault("status", {}), get("Job", "run")
    if "phase" not in status:
        set_up(app)
        set_status(app, phase="Pending", login=WORD)
    elif not status.get("dispatched"):
        dispatch(app)
    elif not job:
        set_status(app, phase="Unknown")
    elif job["status"].get("succeeded"):
        set_status(app, phase="Ready")
