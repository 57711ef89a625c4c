#!/usr/bin/env python3
"""Keeps two Pods and a password, and labels the older Pod as the leader. It polls every 10 s.

The argument selects a bug that only the loss of a Pod shows:

    forgets     it creates the Pods once, and does not replace one that is deleted
    rotates     it generates another password whenever it replaces a Pod
    unlabelled  it does not label the replacement of a Pod
"""

import json
import os
import sys
import time
import urllib.request

BUG = "".join(sys.argv[1:])
API = "http://127.0.0.1:16443/api/v1/namespaces/default/"


def call(method, path, body=None):
    form = "merge-patch+json" if method == "PATCH" else "json"
    request = urllib.request.Request(API + path, body and json.dumps(body).encode(),
                                     {"Content-Type": "application/" + form}, method=method)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def create_pod(name):
    container = {"name": "main", "image": "shell", "command": ["sleep", "infinity"]}
    spec = {"containers": [container, {"name": "metrics", "image": "exporter"}],
            "terminationGracePeriodSeconds": 1}
    call("POST", "pods", {"metadata": {"name": name}, "spec": spec})


def reconcile():
    pods = {pod["metadata"]["name"]: pod["metadata"] for pod in call("GET", "pods")["items"]}
    missing = [name for name in ("db-0", "db-1") if name not in pods]
    is_installed = bool(call("GET", "secrets")["items"])
    password = {"metadata": {"name": "db"}, "stringData": {"password": os.urandom(8).hex()}}
    for name in [] if is_installed and BUG == "forgets" else missing:
        create_pod(name)
    if not is_installed:
        call("POST", "secrets", password)
    elif missing and BUG == "rotates":
        call("PATCH", "secrets/db", password)
    created = [pod["creationTimestamp"] for pod in pods.values()]
    for rank, name in enumerate(sorted(pods, key=lambda name: pods[name]["creationTimestamp"])):
        labels = {"role": "follower" if rank else "leader"}
        is_replacement = pods[name]["creationTimestamp"] > min(created)
        if pods[name].get("labels") != labels and not (is_replacement and BUG == "unlabelled"):
            call("PATCH", f"pods/{name}", {"metadata": {"labels": labels}})


while True:
    reconcile()
    time.sleep(10)
