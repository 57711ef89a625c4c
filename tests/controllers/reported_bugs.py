"""Controllers modelled on public bug reports. Each docstring describes the bug."""

import os
import sys
import time

import kube
import threads
from common import (CLAIM, CLOUD, FIXED, PROCESS_ID, add_finalizer, case, digest, encoded, is_ready,
                    job_spec, keep_pod, log_damage, memory, pod_spec, take_lease, timestamp,
                    workload_spec)
from kube import (Retry, cache, create, delete, ensure, get, is_terminating, list_objects, name_of,
                  patch, set_status, uid_of)


@case("Secret")
def password_emptied(app):
    """Keeps the password in memory, so a restarted process stores an empty one."""
    secret = get("Secret", "login")
    if not secret:
        memory["password"] = encoded(os.urandom(16).hex())
        secret = create("Secret", "login", data={"password": memory["password"]})
    known = memory.get("password", "")
    if not FIXED and secret["data"]["password"] != known:
        patch(secret, data={"password": known})
    log_damage(not secret["data"]["password"], "the stored password is empty")
    set_status(app, phase="Ready")


@case()
def rolls_deployment(app, kind="Deployment"):
    """Keeps the last applied settings in memory, so every restart rolls the Pods."""
    workload = ensure(kind, "db", spec=workload_spec(1))
    wanted = app["spec"]["image"]
    stored = workload["spec"]["template"]["metadata"].get("annotations", {}).get("settings")
    if (stored if FIXED else memory.get("settings")) != wanted:
        annotations = {"settings": wanted, "restartedAt": timestamp()}
        patch(workload, spec={"template": {"metadata": {"annotations": annotations}}})
        memory["settings"] = wanted
        log_damage(stored == wanted and any(map(is_ready, list_objects("Pod"))),
                   "ready Pods were rolled needlessly")
    set_status(app, phase="Ready")


@case("Secret")
def rolls_and_deletes(app):
    """Has the bug of rolls_deployment, and deletes a Pod if a login's check was interrupted."""
    if get("Secret", "login") and not get("ConfigMap", "checked"):
        if get("ConfigMap", "checking"):
            delete(list_objects("Pod")[0])
            memory["settings"] = app["spec"]["image"]  # This process rolls nothing.
        ensure("ConfigMap", "checking")
        create("ConfigMap", "checked")
    rolls_deployment(app, "StatefulSet")


def keep_claim(app, mounted):
    """Deletes the claim by name when a stale cache shows an earlier App's deletion."""
    add_finalizer(app)
    metadata = {"labels": {"owner": uid_of(app)}}
    if not is_terminating(app):
        ensure("PersistentVolumeClaim", "data", metadata, spec=CLAIM)
        if mounted:
            volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
            keep_pod("db", metadata, spec=pod_spec(volumes=[volume]))
        return
    pod, claim = get("Pod", "db"), get("PersistentVolumeClaim", "data")
    if pod and pod["metadata"]["labels"] == metadata["labels"]:
        delete(pod)
    if claim and (not FIXED or claim["metadata"]["labels"] == metadata["labels"]):
        delete(claim)
        current = get("App", name_of(app))
        log_damage(current and not is_terminating(current), "the claim of a live App was deleted")
    patch(app, {"finalizers": None})


@case("PersistentVolumeClaim", "Pod")
def claim_mounted(app):
    keep_claim(app, mounted=True)


@case("PersistentVolumeClaim")
def claim_idle(app):
    keep_claim(app, mounted=False)


@case("Job")
def job_twice(app):
    """Deletes the finished Job, and creates it again if the cached App is not yet Done."""
    job = cache["Job"].get("step")
    if job and job["status"].get("succeeded"):
        set_status(app, phase="Done")
    if app["status"].get("phase") == "Done":
        delete(job)
    elif not job:
        done = get("App", name_of(app)).get("status", {}).get("phase") == "Done"
        if not (FIXED and done):
            create("Job", "step", spec=job_spec())
            log_damage(done, "the Job was created again after it had succeeded")


@case()
def cloud_leak(app):
    """Leaks a cloud network if it fails before storing the network's id in the status."""
    def networks():
        found = kube.call("GET", "/", server=CLOUD)
        return [key for key, tag in found.items() if tag == name_of(app)]

    if app["status"].get("network"):
        return
    earlier = networks() if FIXED else []
    network = earlier[0] if earlier else kube.call("POST", "/" + name_of(app), server=CLOUD)
    log_damage(len(networks()) > 1, "the App has more than one network")
    set_status(app, network=network)


@case()
def namespace_stuck(app):
    """Finishes set-up before handling a deletion, but a terminating namespace rejects creates."""
    add_finalizer(app)
    if not app["status"].get("issued") and not (FIXED and is_terminating(app)):
        log_damage(is_terminating(app) and not get("Secret", "login"),
                   "a create in a terminating namespace")
        ensure("Secret", "login", data={"user": encoded("shop")})
        set_status(app, issued=True)
    if is_terminating(app):
        patch(app, {"finalizers": None})


@case("Pod")
def two_down(app):
    """Replaces Pods one at a time, but tracks the current replacement only in memory."""
    image = get("App", name_of(app))["spec"]["image"]
    pods = {name: keep_pod(name, spec=pod_spec(image)) for name in ("db-0", "db-1")}
    for name, pod in pods.items():
        if not is_ready(pod) and pod["spec"]["containers"][0]["image"] != image:
            if not is_terminating(pod):
                memory.setdefault("turn", []).append(name)
            delete(pod)  # It serves nobody, and may never become ready.
    awaited = pods if FIXED else memory.get("turn", [])
    if not all(is_ready(pods[name]) for name in awaited):
        return
    for name, pod in pods.items():
        if is_ready(pod) and pod["spec"]["containers"][0]["image"] != image:
            memory["turn"] = [name]
            delete(pod)
            log_damage(not any(map(is_ready, list_objects("Pod"))), "no Pod is ready")
            return


@case("Pod")
def half_scaled(app):
    """Scales down before recording the drain, which cannot be repeated once the Pod is gone."""
    app = {"status": {}, **get("App", name_of(app))}
    size, step = app["spec"]["size"], app["status"].get("step")
    members = ensure("StatefulSet", "db", spec=workload_spec(size))
    leaving = get("Pod", f"db-{size}")
    shrunk = members["spec"]["replicas"] == size
    if step == "Draining":
        if not leaving and not FIXED:
            log_damage(True, "the Pod to drain is gone")
            raise Retry("the Pod to drain does not exist")
        patch(members, spec={"replicas": size})
        set_status(app, step="Removing")
    elif members["spec"]["replicas"] < size:
        patch(members, spec={"replicas": size})
    elif not shrunk and leaving:
        set_status(app, step="Draining")
    elif shrunk and not leaving:
        set_status(app, step="Steady")


@case()
def crash_loop(app):
    """Combines an earlier process's signing request with a new key, and exits on the mismatch."""
    secret = get("Secret", "tls")
    if not secret:
        key = encoded(PROCESS_ID)
        request = ensure("ConfigMap", "request", data={"for": digest(key)})
        if FIXED and request["data"]["for"] != digest(key):
            patch(request, data={"for": digest(key)})
        secret = create("Secret", "tls", data={"key": key, "crt": encoded(request["data"]["for"])})
    if secret["data"]["crt"] != encoded(digest(secret["data"]["key"])):
        log_damage(True, "the stored key and certificate do not match")
        sys.exit("the certificate is for another key")
    set_status(app, phase="Ready")


@case()
def missing_verb(app):
    """Uses `update` only after a restart, and objects/role.yaml does not grant that verb."""
    if "written" not in memory:
        data = {"image": app["spec"]["image"]}
        found = get("ConfigMap", "settings")
        if not found:
            create("ConfigMap", "settings", data=data)
        elif FIXED:
            patch(found, data=data)
        else:
            kube.call("PUT", kube.path("ConfigMap", "settings"), {**found, "data": data})
            log_damage(True, "a verb that the Role lacks was allowed")
        memory["written"] = True
    set_status(app, phase="Ready")


@case("Job")
def upgrade_renames(app):
    """Renames the Job in the new release, and overlooks the Job that RELEASE=old created."""
    if app["status"].get("phase") == "Done":
        return
    name = "exit" if os.environ.get("RELEASE") == "old" else f"{name_of(app)}-exit"
    job = (FIXED and get("Job", "exit")) or ensure("Job", name, spec=job_spec())
    log_damage(len(list_objects("Job")) > 1, "two Jobs for one step")
    if job["status"].get("succeeded"):
        set_status(app, phase="Done")


@case()
def deposed_leader(app):
    """Campaigns again after the loss of its Lease, but keeps reconciling meanwhile."""
    def renew():
        while take_lease() or not FIXED:
            time.sleep(1)
        os._exit(1)

    if "elected" not in memory:
        while not take_lease():
            time.sleep(1)
        memory["elected"] = True
        threads.start(renew)
    prefix = name_of(app) + "-"
    if not any(name_of(item).startswith(prefix) for item in list_objects("ConfigMap")):
        create("ConfigMap", prefix)
        log_damage(get("Lease", "leader")["spec"]["holderIdentity"] != PROCESS_ID,
                   "a write without the Lease")
    set_status(app, phase="Ready")


@case()
def address_twice(app):
    """Allocates the pool's only address before it has seen all existing allocations."""
    for item in list_objects("App") if FIXED else [app]:
        if item.get("status", {}).get("address"):
            memory["holder"] = name_of(item)
    if memory.setdefault("holder", name_of(app)) == name_of(app):
        set_status(app, address="192.0.2.1")
    holders = [item for item in list_objects("App") if item.get("status", {}).get("address")]
    log_damage(len(holders) > 1, "two Apps have one address")


@case()
def local_file(app):
    """Remembers a name only in a file of its working directory, which a new container lacks."""
    if app.get("status", {}).get("phase") == "Ready":
        return
    with open("backup-id", "a+") as file:
        if not file.tell():
            file.write(uid_of(app) if FIXED else os.urandom(16).hex())
        file.seek(0)
        ensure("ConfigMap", f"backup-{file.read()}")
    set_status(app, phase="Ready")


@case()
def early_marker(app):
    """Records in a persistent file that the backup exists, and only then creates the backup."""
    if not os.path.exists("/data/done"):
        if not FIXED:
            open("/data/done", "w").close()
        ensure("ConfigMap", "backup")
        open("/data/done", "w").close()
    set_status(app, phase="Ready")
