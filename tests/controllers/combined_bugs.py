"""Controllers whose bugs need two things at once."""

import os

from common import FIXED, case, digest, is_ready, memory, owned_by, pod_spec
from failure_bugs import is_primary, report, run_members
from kube import (TRANSIENT_ERRORS, ensure, get, is_terminating, list_objects, patch, set_status,
                  uid_of)


@case("Pod")
def fenced_primary(app):
    """Fences an unready primary, and keeps only in memory that a promotion is still due."""
    pods = run_members(app)
    ensure("Service", "db", spec={"selector": {"role": "primary"}, "ports": [{"port": 3000}]})
    ready = sorted(filter(is_ready, pods), key=is_primary, reverse=True)
    recorded = next((pod for pod in pods if uid_of(pod) == app["status"].get("primary")
                     and pod["status"]["phase"] == "Running" and not is_terminating(pod)), None)
    if recorded and ready and is_primary(recorded) and not is_ready(recorded):
        memory["promote"] = True
        patch(recorded, {"labels": {"role": None}})
    is_fenced = not (recorded and is_primary(recorded)) if FIXED else memory.get("promote")
    if ready and (not recorded or is_fenced):
        for pod in filter(is_primary, pods):
            if pod is not ready[0]:
                patch(pod, {"labels": {"role": None}})
        patch(ready[0], {"labels": {"role": "primary"}})
        set_status(app, primary=uid_of(ready[0]))
        memory.clear()
    report(app, any(map(is_primary, ready)))


@case()
def announces_repair(app):
    """Announces a repair after an error, and takes a stored announcement for one in progress."""
    if app["status"].get("phase") == "Repairing" and not memory and not FIXED:
        return
    if memory:
        set_status(app, phase="Repairing")
    try:
        ensure("ConfigMap", "settings", owned_by(app))
    except TRANSIENT_ERRORS:
        memory["failed"] = True
        raise
    set_status(app, phase="Ready")
    memory.clear()


@case()
def counts_errors(app):
    """Gives up at the second error of a process, however long ago the first one was."""
    try:
        if memory.get("errors", 0) < 2 or FIXED:
            for name in ("first", "second", "third"):
                ensure("ConfigMap", name, owned_by(app))
            set_status(app, phase="Ready")
    except TRANSIENT_ERRORS:
        memory["errors"] = memory.get("errors", 0) + 1
        raise


def run_job(app, name, **variables):
    """Returns the Job with this name once it has succeeded."""
    spec = pod_spec(app["spec"]["image"], restartPolicy="Never")
    spec["containers"][0]["env"] = [{"name": key, "value": variables[key]} for key in variables]
    job = ensure("Job", name, owned_by(app), spec={"template": {"spec": spec}})
    return job if job["status"].get("succeeded") else None


def image_of(job):
    return job["spec"]["template"]["spec"]["containers"][0]["image"]


@case("Job")
def credits_new_image(app):
    """Records the image of the spec as migrated, although an edit may have come during the Job."""
    if app["status"].get("migrated") != app["spec"]["image"]:
        running = [job for job in list_objects("Job") if not job["status"].get("succeeded")]
        name = memory.setdefault("job", "migrate-" + digest(app["spec"]["image"])[:8])
        job = None if running else run_job(app, name)
        if job:
            set_status(app, migrated=image_of(job) if FIXED else app["spec"]["image"])
            memory.clear()
    report(app, app["status"].get("migrated") == app["spec"]["image"])


@case("Job")
def stamps_jobs(app):
    """Installs in three Jobs, which carry the generation and a digest of the one before.

    Unless it is fixed, the plan after a fetch of another generation gets a size of 0.
    """
    generation, previous = str(app["metadata"]["generation"]), None
    for task in ("fetch", "plan", "apply"):
        name = f"{task}-{digest(uid_of(app) + task)[:10]}"
        job = get("Job", name)
        if not job:
            earlier = variables_of(previous) if previous else {"GENERATION": generation}
            is_confused = task == "plan" and earlier["GENERATION"] != generation and not FIXED
            job = run_job(app, name, GENERATION=generation, INPUT=digest(str(earlier) + generation),
                          SIZE="0" if is_confused else str(app["spec"]["size"]))
        if not job or not job["status"].get("succeeded"):
            return report(app, False)
        previous = job
    return report(app, True)


def variables_of(job):
    container = job["spec"]["template"]["spec"]["containers"][0]
    return {item["name"]: item["value"] for item in container["env"]}


@case()
def lists_releases(app):
    """Keeps a child, and lists the releases that have reconciled the App."""
    ensure("ConfigMap", "settings", owned_by(app))
    releases = dict.fromkeys([*app["status"].get("releases", []), os.environ.get("RELEASE", "new")])
    set_status(app, releases=list(releases), phase="Ready")
