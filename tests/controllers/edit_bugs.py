"""Controllers whose bugs need an edit or an option that the workload lacks.

objects/typed_crd.yaml describes their fields.
"""

import os

from common import FIXED, case, digest, is_ready, memory, owned_by, workload_spec
from kube import call, create, delete, ensure, get, list_objects, patch, set_status, uid_of


def keep(app, name, data):
    found = ensure("ConfigMap", name, owned_by(app), data=data)
    if found.get("data", {}) != data:
        patch(found, data={**dict.fromkeys(found.get("data", {})), **data})


def report(app, is_well=True, reason="Done"):
    set_status(app, conditions=[{"type": "Ready", "status": str(is_well), "reason": reason,
                                 "observedGeneration": app["metadata"]["generation"]}])


def texts_of(app, *fields):
    return {field: str(app["spec"][field]) for field in fields if field in app["spec"]}


@case()
def sets_once(app):
    """Follows each field but $FIELD. With $REFUSES, it says so in its status."""
    wanted = texts_of(app, "image", "size", "zone", "seed")
    old = (get("ConfigMap", "settings") or {"data": wanted})["data"]
    field = os.environ["FIELD"]
    is_ignored = not FIXED and old.get(field) != wanted.get(field)
    if not is_ignored:
        keep(app, "settings", wanted)
    report(app, not (is_ignored and "REFUSES" in os.environ))


@case()
def keeps_monitor(app):
    """Unless FIXED, the ConfigMap of an option outlives it."""
    if app["spec"].get("monitor"):
        keep(app, "monitor", {"port": "9090"})
    elif FIXED:
        delete(get("ConfigMap", "monitor"))
    keep(app, "settings", texts_of(app, "image"))
    report(app)


@case()
def has_odd_variants(app):
    """Is correct. One option fails, one has a random value, and an edit leaves its generation."""
    if app["spec"].get("tier") == "premium":
        return report(app, False, "NoLicence")
    if app["spec"].get("monitor"):
        ensure("ConfigMap", "monitor", owned_by(app), data={"token": os.urandom(8).hex()})
    else:
        delete(get("ConfigMap", "monitor"))
    keep(app, "settings", texts_of(app, "image", "size"))
    notes = {"annotations": {"generation": str(app["metadata"]["generation"])}}
    found = get("ConfigMap", "settings")
    if found["metadata"].get("annotations") != notes["annotations"]:
        patch(found, notes)
    return report(app)


@case()
def monitors_twice(app):
    """Only the option `monitor` creates a ServiceAccount. Unless FIXED, a retry creates another."""
    app = get("App", "main")
    keep(app, "settings", texts_of(app, "image"))
    if not app["spec"].get("monitor"):
        for account in list_objects("ServiceAccount"):
            if account["metadata"].get("ownerReferences"):
                delete(account)
    elif FIXED:
        ensure("ServiceAccount", "monitor", owned_by(app))
    elif not app.setdefault("status", {}).get("isMonitored"):
        create("ServiceAccount", "monitor-", owned_by(app))
    app.setdefault("status", {})
    set_status(app, isMonitored=bool(app["spec"].get("monitor")))
    report(app)


@case()
def breaks_on_edit(app):
    """Unless FIXED, it cannot shrink. $BREAKS says how it then fails."""
    old = (get("ConfigMap", "settings") or {}).get("data", {}).get("size", 0)
    if int(old) > app["spec"]["size"] and not FIXED:
        if os.environ["BREAKS"] == "invalid":
            patch(get("ConfigMap", "settings"), data={"not a key": "1"})
        print("panic: index out of range [recovered]\n\t/usr/local/go/src/runtime/panic.go:785\n"
              "\texample.dev/operator/members.go:42 +0x1d", flush=True)
        if os.environ["BREAKS"] == "fatal":
            os._exit(2)
        return
    keep(app, "settings", texts_of(app, "size"))
    report(app)


@case("Pod", "StatefulSet")
def ready_in_rollout(app):
    """Unless FIXED, it is ready whenever the Pods that exist are."""
    spec = workload_spec(2)
    spec["template"]["spec"]["containers"][0]["image"] = image = app["spec"]["image"]
    found = ensure("StatefulSet", "db", owned_by(app), spec=spec)
    if found["spec"]["template"]["spec"]["containers"][0]["image"] != image:
        patch(found, spec=spec)
    pods = [pod for pod in list_objects("Pod") if is_ready(pod)
            and (not FIXED or pod["spec"]["containers"][0]["image"] == image)]
    report(app, len(pods) == 2)


@case()
def needs_its_service(app):
    """Never restores its Service. Unless FIXED, it then stops before its other child."""
    if "created" not in memory:
        memory["created"] = ensure("Service", "db", owned_by(app), spec={"clusterIP": "None"})
    if FIXED or get("Service", "db"):
        keep(app, "settings", texts_of(app, "image"))
    report(app)


@case()
def hashes_owner(app):
    """Is correct. It annotates its child with a digest that covers the owner's UID."""
    data = texts_of(app, "size")
    notes = {"annotations": {"hash": digest(f"{uid_of(app)} {data}")}}
    found = ensure("ConfigMap", "settings", {**owned_by(app), **notes}, data=data)
    if found["data"] != data:
        patch(found, notes, data=data)
    report(app)


@case()
def drains_first(app):
    """Is correct. It shrinks only once its application has moved the data, and stays ready."""
    old = (get("ConfigMap", "settings") or {}).get("data", {}).get("size", 0)
    report(app)
    if int(old) > app["spec"]["size"]:
        try:
            call("POST", "/drain", server="db.example.com")
        except OSError:
            return 60
    return keep(app, "settings", texts_of(app, "size"))
