"""Controllers that mishandle one kind of error, another writer, or the loss of their Lease."""

import time

import threads
from common import FIXED, case, memory, take_lease
from kube import (TRANSIENT_ERRORS, Retry, cache, call, create, ensure, get, name_of, patch,
                  set_status, wake)


@case()
def response_fails(app):
    """Fails the App for good after any error. See apache/spark-kubernetes-operator#530."""
    if app["status"].get("phase"):
        return
    try:
        ensure("ServiceAccount", "driver")
        ensure("Secret", "driver")
    except Retry as error:
        if FIXED:
            raise
        set_status(app, phase="SchedulingFailure", message=str(error))
        return
    set_status(app, phase="Running")


@case()
def cloud_4xx(app):
    """Takes a 4xx response for final. See Azure/azure-service-operator#4902."""
    if app["status"].get("severity") == "Error":
        return
    try:
        call("PUT", "/credentials", app["spec"], server="web.shop.svc")
    except Retry as error:
        set_status(app, severity="Error" if error.code == 403 and not FIXED else "Warning")
        raise
    set_status(app, severity="None")


@case()
def conflict_dropped(app):
    """Leaves the retry after a conflict to a watch that it does not have."""
    settings = ensure("ConfigMap", "settings", data={"image": app["spec"]["image"]})
    try:
        patch(settings, data={"image": app["spec"]["image"]})
    except Retry as error:
        if FIXED or error.code != 409:
            raise


@case("ConfigMap")
def own_write_cache(app):
    """Prefers its own update to the cache for a minute. See kubernetes/kubernetes#140011."""
    data, wait = {"size": str(app["spec"]["size"])}, memory.get("until", 0) - time.monotonic()
    if wait > 0:
        return wait if FIXED else None
    found = cache["ConfigMap"].get("slice")
    if not found:
        create("ConfigMap", "slice", data=data)
    elif found["data"] != data:
        patch(dict(found), data=data)
        memory["until"] = time.monotonic() + 20
    return None


@case()
def never_repairs(app):
    """Is correct, but does not promise to repair its child."""
    if not app["status"]:
        ensure("ConfigMap", "settings")
        set_status(app, phase="Ready")


def elect(on_election, campaigns_again):
    def campaign():
        while True:
            while not take_lease():
                time.sleep(1)
            memory["leads"] = True
            on_election()
            while take_lease():
                time.sleep(1)
            memory["leads"] = False
            if not campaigns_again:
                return

    memory["leads"] = take_lease()
    threads.start(campaign)


def accept(app):
    if memory["leads"]:
        app = {"status": {}, **get("App", name_of(app))}
        set_status(app, phase="Accepted", observedGeneration=app["metadata"]["generation"])


@case(start=lambda: elect(wake.set if FIXED else lambda: None, campaigns_again=True))
def status_skipped(app):
    """Only the leader writes, and an election starts no sync. See kgateway-dev/kgateway#7148."""
    accept(app)


@case(start=lambda: elect(wake.set, campaigns_again=FIXED))
def lease_abandoned(app):
    """After losing its Lease, it neither exits nor campaigns again."""
    accept(app)


@case()
def healed_by_timer(app):
    """Only logs a failed write, but happens to run once more for an earlier request to requeue."""
    set_status(app, phase="Ready")
    leftover_at = memory.setdefault("leftover", time.time() + 10)
    try:
        ensure("ConfigMap", "connection")
    except Retry as error:
        if FIXED:
            raise
        print("cannot publish the connection:", error, flush=True)
    return max(0, leftover_at - time.time())


@case()
def annotation_dropped(app):
    """Unless FIXED, it only logs a failed patch. A timer causes one more reconcile soon after."""
    app = get("App", name_of(app))
    patch(app, subresource="/status", status={"phase": "Ready"})
    if "annotations" not in app["metadata"]:
        try:
            patch(app, {"annotations": {"example.dev/applied": "true"}})
        except TRANSIENT_ERRORS:
            if FIXED:
                raise
    if memory.setdefault("requeue", time.monotonic() + 1) > time.monotonic():
        return 1
    return None
