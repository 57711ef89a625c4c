"""Does the set-up of ./stopgap for tests that run Bazel's binary directly."""

import json
import os
import pathlib
import shutil
import subprocess

import cases

TREE = pathlib.Path(__file__).resolve().parent.parent
# Arguments of subprocess.run for a user other than root.
NOBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}


def prepare(tracer, *programs):
    """Installs Kubernetes, builds the sandbox and other Go `programs`, and updates os.environ.

    Under Bazel, tools/test has done the set-up, and this only checks that it is current.
    `tracer` is the path of //try/tracer. Raises CalledProcessError if a step fails. Skips the whole
    script if the system denies namespaces.
    """
    cases.skip_script_without_namespaces()
    if not os.environ.get("KUBEBUILDER_ASSETS"):
        subprocess.run([TREE / "tools/install", "kubernetes"], check=True)
    for program in ("sandbox", *programs):
        subprocess.run([TREE / "tools/build_go", program], check=True)
    os.environ.update(STOPGAP_TRACER=os.path.abspath(tracer),
                      STOPGAP_SANDBOX=str(TREE / ".stopgap/sandbox"),
                      STOPGAP_KUBERNETES=str(TREE / ".stopgap/kubernetes/bin"))


def give(directory, user):
    """Changes the owner of all files to NOBODY, or for {} to this process's user."""
    owner = f"{user.get('user', os.getuid())}:{user.get('group', os.getgid())}"
    subprocess.run(["chown", "-R", owner, directory], check=True)


def install_for_nobody(stopgap, directory):
    """Copies the programs to `directory`, because the checkout may be closed to NOBODY.

    Gives that directory to NOBODY as its home. Returns the copy of `stopgap` and its environment.
    """
    environment = dict(os.environ, HOME=str(directory))
    for name in ("STOPGAP_TRACER", "STOPGAP_SANDBOX", "STOPGAP_KUBERNETES"):
        subprocess.run(["cp", "-RL", os.environ[name], directory / name], check=True)
        environment[name] = str(directory / name)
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
