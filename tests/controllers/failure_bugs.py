"""Controllers that do not recover when a Pod, a node or the API server fails."""

import _socket
import os
import time

import kube
import threads
from common import (CLAIM, FIXED, add_finalizer, case, is_ready, job_spec, keep_pod, memory,
                    owned_by, pod_spec, workload_spec)
from kube import (TRANSIENT_ERRORS, call, create, delete, ensure, get, is_terminating, list_objects,
                  name_of, patch, set_status)

SIZE = 2
CLOUD = "web.shop.svc"  # See objects/service.yaml.


def report(app, is_healthy):
    set_status(app, phase="Ready" if is_healthy else "Waiting")


def run_members(app, kind="StatefulSet", **more):
    """Keeps a workload with the App's image, and returns its Pods."""
    spec = {**workload_spec(SIZE), **more}
    spec["template"]["spec"] = pod_spec(app["spec"]["image"])
    kube.apply(kind, "db", owned_by(app), spec=spec)
    return list_objects("Pod")


def are_ready(pods):
    return sum(map(is_ready, pods)) == SIZE


def is_primary(pod):
    return pod["metadata"]["labels"].get("role") == "primary"


def keep_primary(app, pods, may_stay, demotes=True):
    """Labels a ready Pod as the primary, unless one has that label for which `may_stay` holds."""
    ensure("Service", "db", spec={"selector": {"role": "primary"}, "ports": [{"port": 3000}]})
    primaries, ready = list(filter(is_primary, pods)), list(filter(is_ready, pods))
    if ready and not any(map(may_stay, primaries)):
        for pod in primaries if demotes else []:
            patch(pod, {"labels": {"role": None}})
        patch(ready[0], {"labels": {"role": "primary"}})
    report(app, any(map(is_primary, ready)))


@case("Pod")
def primary_unreachable(app):
    """Fails over only when the primary's Pod is gone. On a lost node, that Pod stays."""
    keep_primary(app, run_members(app), may_stay=is_ready if FIXED else bool)


@case("Pod")
def two_primaries(app):
    """Leaves the label on the lost primary, which serves again when its node returns."""
    keep_primary(app, run_members(app), may_stay=is_ready, demotes=FIXED)


@case("Pod")
def hanging_call(app):
    """Connects to each member without a timeout, so a lost node blocks its only worker."""
    pods = run_members(app)
    for pod in pods:
        connection = _socket.socket()
        connection.settimeout(5 if FIXED else None)
        connection.connect_ex((pod["status"].get("podIP", "127.0.0.2"), 3000))
        connection.close()
    keep_primary(app, pods, may_stay=is_ready)


@case("Pod")
def half_failover(app):
    """Notes that a failover has begun, and takes that note for the failover of another worker."""
    pods = run_members(app)
    if get("ConfigMap", "failover") and not FIXED:
        return
    if any(is_primary(pod) and not is_ready(pod) for pod in pods):
        ensure("ConfigMap", "failover")
    keep_primary(app, pods, may_stay=is_ready)
    delete(get("ConfigMap", "failover"))


def run_bare_pods(app):
    return [keep_pod(f"db-{index}", owned_by(app), spec=pod_spec(app["spec"]["image"]))
            for index in range(SIZE)]


@case("Pod")
def dead_pod_kept(app):
    """Replaces a missing Pod, but not one that has ended in the phase Failed."""
    if FIXED or len(list_objects("Pod")) < SIZE:
        run_bare_pods(app)
    report(app, True)


@case("Pod")
def fix_blocked(app):
    """Replaces a Pod only while all are ready, so a spec that breaks a Pod cannot be taken back."""
    pods = run_bare_pods(app)
    old = [pod for pod in pods if pod["spec"]["containers"][0]["image"] != app["spec"]["image"]]
    broken = [pod for pod in old if not is_ready(pod)]
    report(app, are_ready(pods) and not old)
    if old and are_ready(pods):
        delete(old[0])
    elif broken and FIXED:
        delete(broken[0])


@case("Pod")
def rolls_past_unready(app):
    """Replaces one Pod at a time, but looks only at the readiness of those that it has replaced."""
    pods = run_bare_pods(app)
    old = [pod for pod in pods if pod["spec"]["containers"][0]["image"] != app["spec"]["image"]]
    report(app, are_ready(pods) and not old)
    if old and all(is_ready(pod) for pod in pods if pod not in old):
        delete(min(old, key=is_ready) if FIXED else old[-1])


@case("Pod", "Job")
def worker_lost(app):
    """Starts a worker that serves its Job, and never starts another."""
    if FIXED or not app["status"]:
        ensure("Pod", "worker", owned_by(app), spec=pod_spec(restartPolicy="Never"))
    job = ensure("Job", "step", owned_by(app), spec=job_spec())
    report(app, job["status"].get("succeeded") and get("Pod", "worker"))


@case("Deployment")
def rollback_ignored(app):
    """Never edits its Deployment during a rollout. The old Pods keep the App ready."""
    status = (get("Deployment", "db") or {}).get("status", {})
    if FIXED or status.get("replicas") == status.get("updatedReplicas"):
        run_members(app, "Deployment")
    report(app, status.get("readyReplicas", 0) >= SIZE)


@case("Pod", "Job")
def restores_again(app):
    """Runs its initial restore into db-0 whenever all members have become ready."""
    claims = [{"metadata": {"name": "data"}, "spec": CLAIM}]
    pods = [pod for pod in run_members(app, volumeClaimTemplates=claims) if "db-" in name_of(pod)]
    if are_ready(pods):
        ensure("Job", "restore", {"annotations": {"host": "db-0"}}, spec=job_spec())
    elif not FIXED:
        delete(get("Job", "restore"))
    report(app, are_ready(pods))


@case("Job")
def obsolete_job(app):
    """Waits for the end of its last Job, even if that Job's image has been withdrawn."""
    template = {"spec": pod_spec(app["spec"]["image"], restartPolicy="Never")}
    job = ensure("Job", "setup", owned_by(app), spec={"template": template})
    is_old = job["spec"]["template"]["spec"]["containers"][0]["image"] != app["spec"]["image"]
    report(app, job["status"].get("succeeded") and not is_old)
    if is_old and (FIXED or job["status"].get("succeeded")):
        delete(job)


@case("Pod")
def needs_a_survivor(app):
    """Removes Failed Pods only while another is ready."""
    pods = list_objects("Pod")
    if len(pods) < SIZE:
        create("Pod", "db-", owned_by(app), spec=pod_spec())
    for pod in pods:
        if pod["status"]["phase"] == "Failed" and (FIXED or any(map(is_ready, pods))):
            delete(pod)
    report(app, are_ready(pods))


@case("Pod")
def old_address(app):
    """Tells the replica the primary's address once. An evicted primary returns with another."""
    pods = run_members(app)
    if are_ready(pods):
        source = {"host": pods[0]["status"]["podIP"].replace(".", os.environ.get("DOT", "."))}
        replica = pods[1]["status"]["podIP"] + ":3000"
        followed = call("GET", "/follows", server=replica)
        if not followed or (FIXED and followed != source):
            call("PUT", "/follows", source, server=replica)
    report(app, are_ready(pods))


@case("Pod")
def fine_per_node(app):
    """Correct. Keeps a ConfigMap for each node with a ready Pod, and a record while any serves."""
    pods = list(filter(is_ready, run_members(app, "Deployment")))
    wanted = {"agent-" + pod["spec"]["nodeName"] for pod in pods}
    for name in sorted(wanted):
        ensure("ConfigMap", name)
    for agent in list_objects("ConfigMap"):
        if name_of(agent).startswith("agent-") and name_of(agent) not in wanted:
            delete(agent)
    if bool(pods) != bool(call("GET", "/", server=CLOUD)):
        call("PUT" if pods else "DELETE", "/record", {"ttl": 60}, server=CLOUD)
    report(app, are_ready(pods))


@case("Deployment")
def deadline_is_final(app):
    """Gives up for good when its Deployment exceeds the progress deadline."""
    pods = run_members(app, "Deployment")
    reasons = [one["reason"] for one in get("Deployment", "db")["status"].get("conditions", [])]
    if "ProgressDeadlineExceeded" in reasons:
        set_status(app, phase="Failed")
    elif FIXED or app["status"].get("phase") != "Failed":
        report(app, are_ready(pods))


@case("Pod")
def wipes_claims(app):
    """Rebuilds a member whose Pod is gone from the other members, even if all are gone."""
    has_source = any(map(is_ready, list_objects("Pod")))
    for name in (f"db-{index}" for index in range(SIZE)):
        if get("Pod", name):
            continue
        if has_source or not FIXED:
            delete(get("PersistentVolumeClaim", name))
        if is_terminating(ensure("PersistentVolumeClaim", name, spec=CLAIM)):
            continue
        volume = {"name": "data", "persistentVolumeClaim": {"claimName": name}}
        create("Pod", name, owned_by(app), spec=pod_spec(volumes=[volume]))
    is_whole = are_ready(list_objects("Pod"))
    report(app, is_whole)
    return None if is_whole else 5


def end_informers_at_403():
    send = kube.send

    def send_or_hang(*arguments):
        response = send(*arguments)
        while response.status == 403 and not FIXED:
            time.sleep(3600)
        return response
    kube.send = send_or_hang


@case(start=end_informers_at_403)
def watch_ends(app):
    """A restarting API server briefly answers 403. That ends the informer, but not the process."""
    kube.apply("ConfigMap", "settings", data={"image": app["spec"]["image"]})
    report(app, True)


@case()
def retries_run_out(app):
    """Drops a generation after 15 failed reconciles, which is more than a rejected write causes."""
    generation = app["metadata"]["generation"]
    memory[generation] = memory.get(generation, 0) + 1
    if FIXED or memory[generation] <= 15:
        report(app, True)
        memory[generation] = 0


def detect_feature():
    try:
        list_objects("ConfigMap")
        memory["may update"] = True
    except TRANSIENT_ERRORS:
        if FIXED:
            os._exit(1)


@case(start=detect_feature)
def feature_dropped(app):
    """Probes an API once. If the server is down then, it never updates the ConfigMap."""
    data = {"image": app["spec"]["image"]}
    settings = ensure("ConfigMap", "settings", data=data)
    if memory.get("may update"):
        patch(settings, data=data)
    set_status(app, phase="Ready", observedGeneration=app["metadata"]["generation"])


@case("Secret")
def secret_goes_first(app):
    """The finalizer needs the user's Secret. The deletion of a namespace removes both."""
    add_finalizer(app)
    if not is_terminating(app):
        report(app, True)
    elif FIXED or get("Secret", "login"):
        patch(app, {"finalizers": None})


@case("Job")
def failure_unseen(app):
    """Waits for the success of a Job that has no retries."""
    status = ensure("Job", "step", owned_by(app), spec={**job_spec(), "backoffLimit": 0})["status"]
    if FIXED and status.get("failed"):
        set_status(app, phase="Failed")
    else:
        report(app, status.get("succeeded"))


@case("Job")
def gone_is_done(app):
    """Takes a Job that has vanished for one that was cleaned up after its success."""
    if app["status"] and not get("Job", "step") and not FIXED:
        set_status(app, phase="Ready", message="the Job was cleaned up")
    else:
        job = ensure("Job", "step", owned_by(app), spec=job_spec())
        report(app, job["status"].get("succeeded"))


def watch_pods():
    is_filled = threads.Event()
    threads.start(kube.inform, "Pod", is_filled)
    is_filled.wait(None if FIXED else 1)


@case(start=watch_pods)
def targets_dropped(app):
    """Waits only briefly for its cache of Pods, and then empties the load balancer."""
    run_members(app)
    wanted = {name for name, pod in kube.cache.get("Pod", {}).items() if is_ready(pod)}
    targets = set(call("GET", "/", server=CLOUD))
    for name in sorted(wanted - targets):
        call("PUT", "/" + name, {"port": 3000}, server=CLOUD)
    for name in sorted(targets - wanted):
        call("DELETE", "/" + name, server=CLOUD)
    report(app, len(wanted) == SIZE)


@case()
def cleanup_skipped(app):
    """Ignores a failed deletion in the cloud, and removes the finalizer all the same."""
    add_finalizer(app)
    if not is_terminating(app):
        call("PUT", "/tunnel", {"port": 3000}, server=CLOUD)
        return report(app, True)
    call("DELETE", "/tunnel", server=CLOUD, ignore=None if FIXED else 504)
    return patch(app, {"finalizers": None})


@case()
def revokes_default(app):
    """Is correct. A new database comes with a grant, which it revokes. The database is kept."""
    if "database" not in call("GET", "/", server=CLOUD):
        call("PUT", "/grant", {"to": "public"}, server=CLOUD)
        call("PUT", "/database", {"size": 1}, server=CLOUD)
    if "grant" in call("GET", "/", server=CLOUD):
        call("DELETE", "/grant", server=CLOUD)
    report(app, True)


@case()
def second_tunnel(app):
    """Starts afresh after a crash, and so creates its tunnel twice."""
    if "status" not in get("App", name_of(app)):
        call("DELETE", "/tunnel", server=CLOUD)
        call("PUT", "/tunnel", {"port": 3000}, server=CLOUD)
        report(app, True)


@case("Deployment")
def brief_duplicate(app):
    """Creates a second Deployment after a crash, and removes the first one later."""
    app = {"status": {}, **get("App", name_of(app))}
    if "members" not in app["status"]:
        set_status(app, members=name_of(create("Deployment", "db-", spec=workload_spec(1))))
    if get("Deployment", app["status"]["members"])["status"].get("readyReplicas"):
        for deployment in list_objects("Deployment"):
            is_duplicate = name_of(deployment) != app["status"]["members"]
            if is_duplicate and deployment["status"].get("readyReplicas"):
                delete(deployment)
        report(app, True)
