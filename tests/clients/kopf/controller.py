"""Runs each Task's command in a StatefulSet, and creates a Service for it.

An example controller written with kopf. Bug, with WITH_BUG=1: it creates the Service only in the
pass that creates the StatefulSet, so a crash between the two loses the Service. The fix always
creates both. See: https://github.com/infinispan/infinispan-operator/issues/337
"""

import os

import kopf
import kubernetes


def create(method, namespace, name, spec):
    """Creates a child of the current Task. Returns False if it already exists."""
    child = {"metadata": {"name": name}, "spec": spec}
    kopf.adopt(child)
    try:
        method(namespace, child)
    except kubernetes.client.ApiException as error:
        if error.status != 409:
            raise
        return False
    return True


@kopf.on.startup()
def connect(**_):
    kubernetes.config.load_config()


@kopf.on.create("example.dev", "v1", "tasks")
def deploy(namespace, name, spec, **_):
    labels = {"task": name}
    container = {"name": "command", "image": "busybox", "command": ["sh", "-c", spec["command"]]}
    is_new = create(kubernetes.client.AppsV1Api().create_namespaced_stateful_set, namespace, name, {
        "serviceName": name,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}})
    if is_new or not os.environ.get("WITH_BUG"):
        create(kubernetes.client.CoreV1Api().create_namespaced_service, namespace, name,
               {"clusterIP": "None", "selector": labels})
