"""Controllers that take too many Pods down at once."""

import os

from common import FIXED, case, has_ready_condition, is_ready, owned_by, pod_spec, workload_spec
from kube import delete, ensure, get, is_terminating, name_of, patch, set_status


def image_of(spec):
    return spec["containers"][0]["image"]


@case("Pod")
def upgrade_outage(app):
    """Replaces all Pods at once for a new release's image. See humio/humio-operator#246."""
    image = "db:old" if os.environ.get("RELEASE") == "old" else "db:new"
    pods = [ensure("Pod", f"node-{number}", owned_by(app), spec=pod_spec(image))
            for number in range(app["spec"]["size"])]
    are_all_ready = all(map(is_ready, pods))
    outdated = [pod for pod in pods if image_of(pod["spec"]) != image]
    if not FIXED:
        for pod in outdated:
            delete(pod)
    elif outdated and are_all_ready:
        delete(outdated[0])
    set_status(app, phase="Ready" if are_all_ready and not outdated else "Updating")


@case("Pod")
def racks_at_once(app):
    """Updates its second StatefulSet while the Pod of the first is still terminating."""
    image = get("App", name_of(app))["spec"]["image"]
    spec = workload_spec(1)
    spec["template"]["spec"] = pod_spec(image)
    ensure("PodDisruptionBudget", "db", spec={"minAvailable": 1, "selector": spec["selector"]})
    for name in ("a", "b"):
        rack = ensure("StatefulSet", name, spec=spec)
        if image_of(rack["spec"]["template"]["spec"]) != image:
            patch(rack, spec=spec)
            return
        pod = get("Pod", f"{name}-0")
        if not pod or (FIXED and not (is_ready(pod) and image_of(pod["spec"]) == image)):
            return
    set_status(app, phase="Ready")


@case()
def trusts_condition(app):
    """Polls its Pods, and takes a terminating one for ready because its condition says so."""
    image = get("App", name_of(app))["spec"]["image"]
    labels = {"app": "db"}
    budget = {"minAvailable": 1, "selector": {"matchLabels": labels}}
    ensure("PodDisruptionBudget", "db", spec=budget)
    pods = [ensure("Pod", name, {**owned_by(app), "labels": labels}, spec=pod_spec(image))
            for name in ("db-0", "db-1")]
    are_all_ready = all(map(is_ready if FIXED else has_ready_condition, pods))
    outdated = [pod for pod in pods if image_of(pod["spec"]) != image and not is_terminating(pod)]
    if all(map(is_ready, pods)) and not outdated:
        return set_status(app, phase="Ready")
    if are_all_ready and outdated:
        delete(outdated[0])
    return 2
