"""The controllers of proof_test.py. The words after NAME switch bugs and fixes on.

    proof_controllers.py NAME [WORD...]
"""

import os
import sys

import kube
from common import add_finalizer, decoded, job_spec, memory, owned_by
from kube import apply, call, create, ensure, get, list_objects, name_of, patch, set_status

WORDS = sys.argv[2:]
kube.NAMESPACE = os.environ.get("NAMESPACE", kube.NAMESPACE)


def set_ready(app, value="True", **fields):
    set_status(app, conditions=[{"type": "Ready", "status": value}], **fields)


def backup(app):
    """Runs a Job with a random name, and forgets it in a crash."""
    if app["status"]:
        return
    ensure("Job", "migrate", owned_by(app), spec=job_spec())
    looks_for_it = "fixed" in WORDS or ("fixed-if-large" in WORDS and app["spec"]["size"] > 1)
    if looks_for_it and len(list_objects("Job")) > 1:
        set_status(app, phase="Adopted")
    else:
        write = apply if "applies" in WORDS else create
        write("Job", "backup-" + os.urandom(5).hex(), owned_by(app), spec=job_spec())
    set_ready(app, phase="Done")


def two_exceptions(app):
    """Has two unrelated reasons for a crash loop."""
    if app["status"]:
        return
    if "first" in WORDS and get("ConfigMap", "settings") and not get("Secret", "tls"):
        raise KeyError("there is no certificate")
    if "second" in WORDS and get("Secret", "tls"):
        raise ValueError("the certificate exists")
    ensure("ConfigMap", "settings")
    ensure("Secret", "tls")
    set_ready(app)


def resumes(app):
    """Reports a restart in a harmless field, and with "unready" also in its condition."""
    if "conditions" in app["status"]:
        return
    is_resumed = get("ConfigMap", "settings") and not app["status"]
    ensure("ConfigMap", "settings")
    if not app["status"]:
        set_status(app, origin="Adopted" if is_resumed else "Created")
    set_ready(app, "False" if is_resumed and "unready" in WORDS else "True")


def greets(app):
    """After a restart it stores another banner, and with "insecure" also turns TLS off."""
    is_resumed = get("ConfigMap", "marker")
    ensure("ConfigMap", "marker")
    ensure("ConfigMap", "settings", data={
        "banner": "hello" if is_resumed else "welcome",
        "tls": "off" if is_resumed and "insecure" in WORDS else "on"})
    set_ready(app)


def always_fails(app):
    """Never succeeds. A restart changes only a reason, which is a warning."""
    if not app["status"]:
        reason = "Again" if get("ConfigMap", "settings") else "First"
        ensure("ConfigMap", "settings")
        set_status(app, conditions=[{"type": "Broken", "status": "True", "reason": reason}])


def reloads(app):
    """Reacts only to a change that it sees, and ignores an error of its read and of its write."""
    if not app["status"]:
        ensure("ConfigMap", "settings", owned_by(app))
        set_status(app, phase="Watching")
    image = app["spec"]["image"]
    if memory.setdefault("image", image) != image:
        memory["image"] = image
        patch(get("ConfigMap", "settings"), data={"image": image})


def adds_folders(app):
    """Adds two folders to the application. After a restart, it adds those in WORDS again."""
    for folder in ("mail", "bills"):
        if app["status"].get(folder):
            continue
        if folder in WORDS or [folder] not in call("GET", "/folders", server="web.shop"):
            call("POST", "/folders", [folder], server="web.shop")
        set_status(app, **{folder: True})
    set_ready(app)


def calls_hook(app):
    """Calls a URL that has a Secret's value, and logs that value as a URL would have it."""
    if app["status"]:
        return
    secret = get("Secret", "login")["data"]
    print("using", decoded(secret["password"]).replace("/", "%2F"), flush=True)
    if "fixed" not in WORDS or not get("ConfigMap", "sent"):
        ensure("ConfigMap", "sent")
        call("POST", "/hooks/" + decoded(secret["hook"]), {"text": "ready"}, server="web.shop")
    set_ready(app)


def serves_main(app):
    """Works only for the App "main", and only while its Secret exists."""
    add_finalizer(app)
    if name_of(app) == "main":
        set_status(app, phase="Running" if get("Secret", "login") else "Failed")


def idles(app):
    add_finalizer(app)


def copy_secret():
    """Copies a Secret to another namespace, without any custom resource."""
    data = get("Secret", "login")["data"]
    kube.NAMESPACE = "default"
    ensure("Secret", "login", data=data)


if "copies" in WORDS:
    copy_secret()
kube.run(globals()[sys.argv[1]], ["Secret"], first_delay=0.02)
