"""Controllers that store a time in the future."""

import os
import time
from typing import Any

from common import FIXED, case, is_ready, memory, owned_by, workload_spec
from kube import create, ensure, get, list_objects, patch, set_status

Object = dict[str, Any]
DAY = 86400


def stamp(seconds: float) -> str:
    """$FORMAT is that of strftime."""
    return time.strftime(os.environ.get("FORMAT", "%Y-%m-%dT%H:%M:%SZ"), time.gmtime(seconds))


@case()
def wrong_lifetime(app: Object) -> None:
    """After an interruption, a credential lasts ten years instead of a week."""
    lifetime = 7 * DAY if FIXED else 3650 * DAY
    if not get("ConfigMap", "policy"):
        create("ConfigMap", "policy")
        lifetime = 7 * DAY
    ensure("ConfigMap", "grant", data={"expiry": stamp(time.time() + lifetime)})
    set_status(app, phase="Ready", since=app["status"].get("since", stamp(time.time())))


@case()
def extends_expiry(app: Object) -> None:
    """Each process computes the expiry of a credential anew."""
    data = {"expiry": memory.setdefault("expiry", stamp(time.time() + DAY))}
    grant = ensure("ConfigMap", "grant", data=data)
    if grant["data"] != data and not FIXED:
        patch(grant, data=data)
    set_status(app, phase="Ready")


@case("Pod")
def fine_deadlines(app: Object) -> None:
    """Counts times from its write, from the App, from a child, from a schedule and at random."""
    import calendar  # See wire.py.

    def created(obj: Object) -> int:
        text = obj["metadata"]["creationTimestamp"]
        return calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ"))

    ensure("Deployment", "db", owned_by(app), spec=workload_spec(1))
    if not any(map(is_ready, list_objects("Pod"))):
        return
    now = time.time()
    first = ensure("ConfigMap", "first", data={
        "write": stamp(now + DAY), "app": stamp(created(app) + DAY),
        "tick": stamp((now + 270) // 300 * 300 + DAY),
        "random": stamp(now + DAY + int.from_bytes(os.urandom(2), "big"))})
    if app["spec"]["size"] == 1:
        ensure("ConfigMap", "second", data={"child": stamp(created(first) + DAY)})
    set_status(app, phase="Ready")
