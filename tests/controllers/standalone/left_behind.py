"""Publishes each Task's command in the namespace "scripts", and removes it with the Task.

An example controller written with kopf. Bug, with NO_FINALIZER=1: it relies on the watch to see
deletions, so it leaks the script of a Task that is deleted while the controller is down.
The fix adds a deletion handler, for which kopf sets a finalizer.
"""

import os

import kopf
import kubernetes

TASKS = ("example.dev", "v1", "tasks")


@kopf.on.startup()
def connect(settings, **_):
    # By default, kopf drops a request after nine attempts, and with it the event.
    settings.networking.error_backoffs = [1, 2, 5, 10, *[30] * 1000]
    kubernetes.config.load_config()


@kopf.on.resume(*TASKS)
@kopf.on.create(*TASKS)
def publish(name, spec, **_):
    script = {"metadata": {"name": name}, "data": {"command": spec["command"]}}
    try:
        kubernetes.client.CoreV1Api().create_namespaced_config_map("scripts", script)
    except kubernetes.client.ApiException as error:
        if error.status != 409:  # 409: already exists.
            raise


def remove(name, **_):
    try:
        kubernetes.client.CoreV1Api().delete_namespaced_config_map(name, "scripts")
    except kubernetes.client.ApiException as error:
        if error.status != 404:
            raise


def remove_when_gone(type, name, **_):
    if type == "DELETED":
        remove(name)


if os.environ.get("NO_FINALIZER"):
    kopf.on.event(*TASKS)(remove_when_gone)
else:
    kopf.on.delete(*TASKS)(remove)


if __name__ == "__main__":
    kopf.run(clusterwide=True, standalone=True)
