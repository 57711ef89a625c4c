"""Controllers whose bug needs the memory of a running process, a new list or a failed read."""

import os
import time

import threads
from common import FIXED, PROCESS_ID, case, memory, owned_by, pod_spec
from kube import (TRANSIENT_ERRORS, Retry, cache, call, create, delete, ensure, get, is_terminating,
                  list_objects, name_of, patch, path, set_status, uid_of, watch)

SOURCES = set()  # The UIDs of the Apps that may have a copy.


def source_of(copy):
    return copy["metadata"].get("labels", {}).get("source")


def clear_copies():
    """Deletes the copy of each App that is gone. Retries a failed deletion later, by name."""
    failed = set()
    if left_by_earlier_process := get("ConfigMap", "copy"):
        SOURCES.add(source_of(left_by_earlier_process))
    while True:
        time.sleep(5 if failed else 1)
        for source in sorted(SOURCES - {uid_of(app) for app in cache.get("App", {}).values()}):
            try:
                copy = get("ConfigMap", "copy")
                if copy and (source_of(copy) == source or source in failed and not FIXED):
                    delete(copy)
                SOURCES.remove(source)
                failed.discard(source)
            except TRANSIENT_ERRORS:
                failed.add(source)


@case(start=lambda: threads.start(clear_copies))
def late_delete(app):
    """The retried deletion hits the copy of the next App with that name. See kcp-dev/kcp#643."""
    if memory.get("copied") == uid_of(app):
        return
    SOURCES.add(uid_of(app))
    labels = {"labels": {"source": uid_of(app)}}
    if source_of(copy := ensure("ConfigMap", "copy", labels)) != uid_of(app):
        patch(copy, labels)
    set_status(app, phase="Ready")
    memory["copied"] = uid_of(app)


@case()
def marks_seen(app):
    """Remembers the generation in the response to its write, which may be newer than its work."""
    if memory.get("seen") == app["metadata"]["generation"]:
        return
    worked_on = app["metadata"]["generation"]
    data = {"image": app["spec"]["image"]}
    if (settings := ensure("ConfigMap", "settings", owned_by(app), data=data))["data"] != data:
        patch(settings, data=data)
    app = {"status": {}, **get("App", name_of(app))}
    set_status(app, phase="Ready")
    memory["seen"] = worked_on if FIXED else app["metadata"]["generation"]


@case()
def kind_unserved(app):
    """Takes a 404 for the collection to mean that no App is left, and deletes their data."""
    try:
        users = list_objects("App")
    except Retry as error:
        if FIXED or error.code != 404:
            raise
        users = []
    if not users:
        delete(get("Secret", "data"))
        raise Retry("no App is left")
    ensure("Secret", "data", owned_by(app))
    set_status(app, phase="Ready")


def holds_plain_lease():
    """Its Lease looks like application data until it has been renewed twice."""
    spec = {"holderIdentity": PROCESS_ID, "leaseDurationSeconds": 5}
    try:
        lease = ensure("Lease", "operator", {"annotations": {"at": str(time.time())}}, spec=spec)
        age = time.time() - float(lease["metadata"]["annotations"]["at"])
        if lease["spec"]["holderIdentity"] != PROCESS_ID and age < 5:
            return False
        if age > 0.5:
            patch(lease, {"annotations": {"at": str(time.time())}}, spec=spec)
        return True
    except TRANSIENT_ERRORS:
        return False


def stand_by():
    def renew():
        while holds_plain_lease():
            time.sleep(1)
        os._exit(1)

    while not holds_plain_lease():
        if not FIXED and "announced" not in memory:
            memory["announced"] = create("ConfigMap", "standby-")
        time.sleep(1)
    threads.start(renew)


@case(start=stand_by)
def standby_works(app):
    """A replica that does not lead still writes."""
    set_status(app, phase="Ready")


@case("ConfigMap")
def exists_is_done(app):
    """Takes AlreadyExists for success, although its cache has merely not shown the old version."""
    if memory.get("done") == app["metadata"]["generation"]:
        return
    data = {"image": app["spec"]["image"]}
    if not (settings := cache["ConfigMap"].get("settings")):
        try:
            create("ConfigMap", "settings", owned_by(app), data=data)
        except Retry as error:
            if FIXED or error.code != 409:
                raise
    elif settings["data"] != data:
        patch(dict(settings), data=data)
    set_status(app, phase="Ready")
    memory["done"] = app["metadata"]["generation"]


def remove_routes():
    """Deletes the route when its App is deleted. Unless FIXED, only an event counts, not a list."""
    version = None
    while True:
        try:
            if version is None:
                found = call("GET", path("App") + "?resourceVersion=0")
                if FIXED and not found["items"]:
                    delete(get("ConfigMap", "route"))
                version = found["metadata"]["resourceVersion"]
            for event in watch("App", version):
                if event["type"] == "ERROR":
                    break
                if event["type"] == "DELETED":
                    delete(get("ConfigMap", "route"))
        except TRANSIENT_ERRORS:
            time.sleep(0.05)
        version = None


@case(start=lambda: threads.start(remove_routes))
def ignores_tombstone(app):
    """Misses a deletion that client-go would report as DeletedFinalStateUnknown."""
    ensure("ConfigMap", "route")
    set_status(app, phase="Ready")


@case()
def forbidden_is_absent(app):
    """Takes a 403 to mean that an optional feature is off, and remembers that."""
    if "has_feature" not in memory:
        try:
            memory["has_feature"] = bool(get("App", name_of(app)))
        except Retry as error:
            if FIXED or error.code != 403:
                raise
            memory["has_feature"] = False
    if memory["has_feature"]:
        ensure("ConfigMap", "feature", owned_by(app))
    set_status(app, phase="Ready")


@case("Pod")
def counts_cached(app):
    """Counts its Pods in a cache that may lack the newest. See ray-project/kuberay#715.

    If FIXED, it waits until the cache shows them, as the ReplicaSet controller does.
    """
    pods = [pod for pod in cache["Pod"].values() if not is_terminating(pod)]
    if FIXED and not memory.get("expected", set()) <= set(cache["Pod"]):
        return
    lacking = app["spec"]["size"] - len(pods)
    memory["expected"] = {name_of(create("Pod", "worker-", owned_by(app), spec=pod_spec()))
                          for _ in range(lacking)}
    for pod in pods[app["spec"]["size"]:]:
        delete(pod)
    set_status(app, phase="Ready")
