#!/usr/bin/env python3
"""Runs a Redis Pod, and moves its key `inbox` to `outbox`. It polls every 5 s.

With --with-bug, the poll itself removes the key, which a crash just after it then loses. With
--ignores-errors, it takes the end of a connection for an empty response. With --direct, it calls
the Pod instead of the Service.
"""

import json
import socket
import sys
import time
import urllib.request

API = "http://127.0.0.1:16443/api/v1/namespaces/default/"
READ = "GETDEL" if "--with-bug" in sys.argv else "GET"


def ensure(resource, spec):
    with urllib.request.urlopen(API + resource + "?labelSelector=app") as response:
        if json.load(response)["items"]:
            return
    body = {"metadata": {"name": "db", "labels": {"app": "db"}}, "spec": spec}
    request = urllib.request.Request(API + resource, json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    urllib.request.urlopen(request).close()


def host():
    if "--direct" not in sys.argv:
        return "db"
    with urllib.request.urlopen(API + "pods/db") as response:
        return json.load(response)["status"].get("podIP", "127.0.0.1")


def send(command):
    """Returns the string in the response, or None if it has none."""
    with socket.create_connection((host(), 6379)) as connection:
        connection.sendall(command.encode() + b"\r\n")
        words = connection.recv(100).decode().split()
    if not words and "--ignores-errors" not in sys.argv:
        raise ConnectionError
    return words[1] if len(words) == 2 else None


ensure("services", {"selector": {"app": "db"}, "ports": [{"port": 6379}]})
ensure("pods", {"containers": [
    {"name": "main", "image": "redis", "command": ["redis-server", "--protected-mode", "no"]}]})
while True:
    try:
        if value := send(f"{READ} inbox"):
            send(f"SET outbox {value}")
            send("DEL inbox")
    except ConnectionError:  # The Pod is starting.
        pass
    time.sleep(5)
