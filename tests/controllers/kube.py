"""A minimal controller library: requests, informer caches, and one worker with retries."""

import os
import time

import renaming
import threads
import wire

GROUPS = {
    "App": "example.dev/v1", "Deployment": "apps/v1", "StatefulSet": "apps/v1", "Job": "batch/v1",
    "Lease": "coordination.k8s.io/v1", "PodDisruptionBudget": "policy/v1", "CronJob": "batch/v1",
    "ControllerRevision": "apps/v1",
}
NAMESPACE = "shop"
with open(os.environ["KUBECONFIG"]) as config:
    SERVER = config.read().partition('"https://')[2].partition('"')[0]

cache = {}  # Kind -> name -> object.
wake = threads.Event()


class Retry(Exception):
    """The reconcile failed and should be retried. `code` is the HTTP status, if there is one."""

    def __init__(self, text, code=0):
        super().__init__(text)
        self.code = code


TRANSIENT_ERRORS = (Retry, OSError)


def path(kind, name=""):
    root = f"/apis/{GROUPS[kind]}" if kind in GROUPS else "/api/v1"
    plural = (renaming.KIND if kind == "App" else kind).lower() + "s"
    return f"{root}/namespaces/{NAMESPACE}/{plural}/{name}".rstrip("/")


def send(method, url, body=None, server=SERVER):
    """Returns the response's body as a binary file, with the HTTP status in `status`."""
    form = "apply-patch+yaml" if "fieldManager" in url else "merge-patch+json"
    content_type = "application/" + (form if method == "PATCH" else "json")
    body = renaming.body(url, body)
    content = wire.to_json(body) if body else ""
    host, _, port = server.partition(":")
    connection = wire.connect(host, int(port or 80))
    connection.send(f"{method} {url} HTTP/1.1\r\nHost: {server}\r\nConnection: close\r\n"
                    f"Content-Type: {content_type}\r\nContent-Length: {len(content)}\r\n"
                    f"\r\n{content}")
    head = connection.read_head()
    if not head:
        raise ConnectionError("the server closed the connection without a response")
    response = connection.input
    response.status = int(head[0].split()[1])
    return response


def call(method, url, body=None, ignore=None, server=SERVER):
    """Returns the decoded response, or None for status `ignore`. Other failures raise Retry."""
    response = send(method, url, body, server)
    text = response.read()
    if response.status == ignore:
        return None
    if response.status >= 400:
        raise Retry(f"{method} {url}: {response.status} {text.decode()[:300]}", response.status)
    return renaming.body(url, wire.from_json(text))


def name_of(obj):
    return obj["metadata"]["name"]


def uid_of(obj):
    return obj["metadata"]["uid"]


def is_terminating(obj):
    return "deletionTimestamp" in obj["metadata"]


def get(kind, name):
    """Reads from the API server, not the cache. Returns None if the object does not exist."""
    return call("GET", path(kind, name), ignore=404)


def list_objects(kind):
    """Reads from the API server, not the cache."""
    return [{"kind": kind, **item} for item in call("GET", path(kind))["items"]]


def create(kind, name, meta=None, **fields):
    """A name that ends in a dash is used as generateName."""
    meta = {"generateName" if name.endswith("-") else "name": name, **(meta or {})}
    body = {"apiVersion": GROUPS.get(kind, "v1"), "kind": kind, "metadata": meta, **fields}
    return call("POST", path(kind), body)


def ensure(kind, name, meta=None, **fields):
    return get(kind, name) or create(kind, name, meta, **fields)


def patch(obj, meta=None, subresource="", **fields):
    """Patches with a resourceVersion precondition, and updates `obj` from the response."""
    meta = {"resourceVersion": obj["metadata"]["resourceVersion"], **(meta or {})}
    url = path(obj["kind"], name_of(obj)) + subresource
    obj.update(call("PATCH", url, {"metadata": meta, **fields}))


def apply(kind, name, meta=None, subresource="", **fields):
    body = {"apiVersion": GROUPS.get(kind, "v1"), "kind": kind,
            "metadata": {"name": name, **(meta or {})}, **fields}
    return call("PATCH", f"{path(kind, name)}{subresource}?fieldManager=operator&force=true", body)


def set_status(app, **fields):
    if any(app["status"].get(name) != value for name, value in fields.items()):
        patch(app, subresource="/status", status=fields)


def delete(obj):
    if obj and not is_terminating(obj):
        options = {"propagationPolicy": "Background", "preconditions": {"uid": uid_of(obj)}}
        call("DELETE", path(obj["kind"], name_of(obj)), options, ignore=404)


def watch(kind, version):
    """Yields the events after a resourceVersion. The other lines frame them as HTTP chunks."""
    with send("GET", f"{path(kind)}?watch=true&resourceVersion={version}") as response:
        yield from (wire.from_json(line) for line in response if line.startswith(b"{"))


def inform(kind, listed):
    """Maintains cache[kind]. As in client-go, only the first list permits a stale response."""
    while True:
        try:
            found = call("GET", path(kind) + ("" if listed.is_set() else "?resourceVersion=0"))
            cache[kind] = {name_of(item): {"kind": kind, **item} for item in found["items"]}
            listed.set()
            wake.set()
            version = found["metadata"]["resourceVersion"]
            for event in watch(kind, version):
                if event.get("type", "ERROR") == "ERROR":
                    break
                obj = renaming.body(path(kind), event["object"])
                objects = {**cache[kind], name_of(obj): obj}
                if event["type"] == "DELETED":
                    del objects[name_of(obj)]
                cache[kind] = objects
                wake.set()
        except TRANSIENT_ERRORS:
            time.sleep(0.05)


def run(reconcile, kinds, first_delay):
    """Reconciles all Apps in name order whenever an App or an object of `kinds` changes.

    `reconcile` may return the seconds until its next call, like RequeueAfter in controller-runtime.
    After an error, it is retried in `first_delay` seconds or more.
    """
    listed = {kind: threads.Event() for kind in ("App", *kinds)}
    for pair in listed.items():
        threads.start(inform, *pair)
    for event in listed.values():
        event.wait()
    delay = None
    while True:
        wake.wait(delay)
        wake.clear()
        try:
            requeues = [reconcile({"status": {}, **app}) for _, app in sorted(cache["App"].items())]
            delay = min(filter(None, requeues), default=None)
        except TRANSIENT_ERRORS as error:
            print("will try again:", error, flush=True)
            delay = max(first_delay, min(2 * (delay or 0), 2))
