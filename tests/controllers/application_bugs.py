"""Controllers that call their application, which is app.py."""

import webhook
import wire
from common import FIXED, case, is_ready, keep_pod, pod_spec
from kube import Retry, cache, call, get, name_of, set_status


def web(method, path, body=None):
    return call(method, path, body, server="web.shop.svc")


def current(app):
    return {"status": {}, **get("App", name_of(app))}


@case()
def folder_twice(app):
    """Adds a folder, then records that. The PUT of each resync is harmless in both versions."""
    app = current(app)
    web("PUT", "/settings", {"size": app["spec"]["size"]})
    if not (web("GET", "/folders") if FIXED else app["status"].get("hasFolder")):
        web("POST", "/folders", {"title": "sales"})
    set_status(app, hasFolder=True)
    return 300


@case()
def folder_retried(app):
    """Looks for the folder first, but repeats a failed call without looking again."""
    if not web("GET", "/folders"):
        try:
            web("POST", "/folders", {"title": "sales"})
        except Retry:
            if FIXED:
                raise
            web("POST", "/folders", {"title": "sales"})


@case()
def reload_skipped(app):
    """Records a call that leaves no state. Unless FIXED, it does so before the call."""
    app = current(app)
    if not app["status"].get("reloaded"):
        if not FIXED:
            set_status(app, reloaded=True)
        web("POST", "/reload")
        set_status(app, reloaded=True)


def add_members(host):
    """Adds two members over TCP. Unless FIXED, it starts over until it has added both."""
    with wire.connect(host, 6379) as connection:
        connection.input.readline()

        def send(line):
            connection.send(line + "\n")
            if not (response := connection.input.readline()):
                raise ConnectionError
            return wire.from_json(response)

        members = send("LIST")
        for member in ("a", "b"):
            if (member if FIXED else "b") not in members:
                send(member)


@case("Pod")
def joins_twice(app):
    """Adds the members once its Pod is ready."""
    keep_pod("db-0", spec=pod_spec())
    pod = cache["Pod"].get("db-0")
    if pod and is_ready(pod):
        add_members(pod["status"]["podIP"])


def join_and_serve():
    add_members("db.shop.svc")
    webhook.serve()


@case(start=join_and_serve)
def joins_at_start(app):
    """Adds the members before it serves its webhook, so also during the sandbox's set-up."""
    set_status(current(app), phase="Ready")
