"""Prepares the files of a campaign of `stopgap try`."""

import json
import os
import pathlib
import shutil
import subprocess

from support import shared_sandboxes

# Arguments of subprocess.run for a user other than root.
NOBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}


def give(directory, user):
    """Changes the owner of all files to NOBODY, or for {} to this process's user."""
    owner = f"{user.get('user', os.getuid())}:{user.get('group', os.getgid())}"
    subprocess.run(["chown", "-R", owner, directory], check=True)


def install_for_nobody(stopgap, directory):
    """Copies the programs to `directory`, because the checkout may be closed to NOBODY.

    Gives that directory to NOBODY as its home. Returns the copy of `stopgap` and its environment.
    """
    environment = dict(shared_sandboxes.unshared(), HOME=str(directory))
    for name in ("STOPGAP_TRACER", "STOPGAP_SANDBOX", "STOPGAP_KUBERNETES"):
        subprocess.run(["cp", "-RL", environment[name], directory / name], check=True)
        environment[name] = str(directory / name)
    environment["STOPGAP_READER"] = environment["STOPGAP_SANDBOX"]
    program = shutil.copy(stopgap, directory / "stopgap")
    give(directory, NOBODY)
    return program, environment


def write_config(directory, *settings):
    """Writes a project file with the given dictionaries, whose lists add up. Returns its flag."""
    merged = {}
    for one in settings:
        for key, value in one.items():
            merged[key] = merged.get(key, []) + value if isinstance(value, list) else value
    file = pathlib.Path(directory, "stopgap.yaml")
    file.write_text(json.dumps(merged, indent=2), "utf-8")
    return f"--config={file}"
