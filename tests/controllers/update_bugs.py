"""Controllers with bugs that an ordinary edit shows, and a correct one that edits its Pod."""

from common import FIXED, case, is_ready, keep_pod, memory, owned_by, pod_spec, workload_spec
from kube import create, delete, ensure, get, list_objects, patch, set_status
from timer_bugs import remaining


def keep_settings(app):
    data = {"image": app["spec"]["image"]}
    settings = ensure("ConfigMap", "settings", owned_by(app), data=data)
    if settings["data"] != data:
        patch(settings, data=data)


@case("StatefulSet")
def update_forgets_field(app):
    """Derives a grace period from the size. Unless FIXED, only for a new StatefulSet."""
    spec, size = workload_spec(app["spec"]["size"]), app["spec"]["size"]
    spec["template"]["spec"]["terminationGracePeriodSeconds"] = 10 * size
    found = ensure("StatefulSet", "db", owned_by(app), spec=spec)
    if found["spec"]["replicas"] != size:
        patch(found, spec=spec if FIXED else {"replicas": size})
    set_status(app, phase="Ready")


@case()
def child_outlives_feature(app):
    """Has a Service only for two or more members. Unless FIXED, never deletes it."""
    keep_settings(app)
    if app["spec"]["size"] > 1:
        ensure("Service", "peers", owned_by(app), spec={"clusterIP": "None"})
    elif FIXED:
        delete(get("Service", "peers"))
    set_status(app, phase="Ready")


@case()
def child_outlives_traces(app):
    """Is child_outlives_feature, but a new image also leaves a ConfigMap for each of five notes."""
    settings = get("ConfigMap", "settings")
    if settings and settings["data"]["image"] != app["spec"]["image"]:
        for note in "abcde":
            ensure("ConfigMap", f"note-{note}", owned_by(app))
    child_outlives_feature(app)


@case()
def ignores_edit(app):
    """Unless FIXED, a process skips an App that it has completed once."""
    if FIXED or "done" not in memory:
        keep_settings(app)
        set_status(app, phase="Ready")
        memory["done"] = True


@case()
def ignores_edit_with_trace(app):
    """A process skips an App that it has completed once. An update records the previous image."""
    if "done" not in memory:
        image = app["spec"]["image"]
        settings = ensure("ConfigMap", "settings", owned_by(app), data={"image": image})
        if settings["data"]["image"] != image:
            patch(settings, data={"image": image, "earlier": settings["data"]["image"]})
        set_status(app, phase="Ready")
        memory["done"] = True


@case()
def edit_drops_default(app):
    """Follows an edit, but leaves out a default. Only a process's first reconcile states it."""
    image = app["spec"]["image"]
    settings = ensure("ConfigMap", "settings", owned_by(app), data={"image": image, "mode": "on"})
    if settings["data"]["image"] != image:
        patch(settings, data={"image": image, "mode": None})
    elif "started" not in memory and "mode" not in settings["data"]:
        patch(settings, data={"mode": "on"})
    memory["started"] = True
    set_status(app, phase="Ready")


@case()
def notes_earlier_phase(app):
    """Is correct. An update records the phase that it has found."""
    data = {"image": app["spec"]["image"]}
    settings = ensure("ConfigMap", "settings", owned_by(app), data=data)
    if settings["data"] != data:
        patch(settings, {"annotations": {"earlier": app["status"].get("phase", "New")}}, data=data)
    set_status(app, phase="Ready")


@case("Pod")
def replaces_after_rollback(app):
    """Updates its Pod in place, and records the earlier image: unless FIXED, in a second write.
    A process that has seen a rollback replaces the Pod instead."""
    image = app["spec"]["image"]
    pod = keep_pod("db", owned_by(app), spec=pod_spec(image))
    container, = pod["spec"]["containers"]
    if pod["metadata"].get("annotations", {}).get("earlier") == image:
        memory["replaces"] = True
    if container["image"] != image and "replaces" in memory:
        delete(pod)
    elif container["image"] != image:
        trace = {"annotations": {"earlier": container["image"]}}
        patch(pod, trace if FIXED else None, spec={"containers": [{**container, "image": image}]})
        patch(pod, trace)
    set_status(app, phase="Ready")


@case()
def numbers_revisions(app):
    """Records each new image in a revision. Unless FIXED, only its status knows the latest one."""
    image = app["spec"]["image"]
    images = [revision["data"]["image"] for revision in list_objects("ControllerRevision")]
    if (images[-1:] if FIXED else [app["status"].get("image")]) != [image]:
        create("ControllerRevision", f"main-{len(images) + 1}", owned_by(app),
               revision=len(images) + 1, data={"image": image})
    set_status(app, phase="Ready", image=image)


@case()
def slow_edit(app):
    """Follows an edit after 25 minutes, or at its start. Unless FIXED, the latter leaks."""
    image, settings = app["spec"]["image"], get("ConfigMap", "settings")
    if settings and settings["data"]["image"] != image:
        if "started" in memory and (left := remaining("edit", 1500)):
            return left
        if "started" not in memory and not FIXED:
            ensure("ConfigMap", "leak", owned_by(app))
    memory["started"] = True
    keep_settings(app)
    set_status(app, phase="Ready")
    return None


@case(*["ConfigMap"] * FIXED)
def unwatched_child(app):
    """Restores its ConfigMap in each reconcile, but watches it only if FIXED."""
    keep_settings(app)
    set_status(app, phase="Ready")


@case("Pod")
def updates_in_place(app):
    """Is correct. It gives its Pod a new image, and waits until the Pod's status shows it."""
    image = app["spec"]["image"]
    pod = keep_pod("db", owned_by(app), spec=pod_spec(image))
    container, = pod["spec"]["containers"]
    if container["image"] != image:
        patch(pod, spec={"containers": [{**container, "image": image}]})
    resolved = "docker.io/library/" + image
    is_updated = is_ready(pod) and pod["status"]["containerStatuses"][0]["image"] == resolved
    set_status(app, phase="Ready" if is_updated else "Updating")
