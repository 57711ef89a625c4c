"""Does the set-up of ./stopgap for tests that run Bazel's binary directly."""

import json
import os
import pathlib
import subprocess

import cases

TREE = pathlib.Path(__file__).resolve().parent.parent


def prepare(tracer, *programs):
    """Installs Kubernetes, builds the sandbox and other Go `programs`, and updates os.environ.

    `tracer` is the path of //try/tracer. Raises CalledProcessError if a step fails. Skips the whole
    script if the system denies namespaces.
    """
    cases.skip_script_without_namespaces()
    subprocess.run([TREE / "tools/install", "kubernetes"], check=True)
    for program in ("sandbox", *programs):
        subprocess.run([TREE / "tools/build_go", program], check=True)
    os.environ.update(STOPGAP_TRACER=os.path.abspath(tracer),
                      STOPGAP_SANDBOX=str(TREE / ".stopgap/sandbox"),
                      STOPGAP_KUBERNETES=str(TREE / ".stopgap/kubernetes/bin"))


def write_config(directory, *settings):
    """Writes a project file with the given dictionaries, whose lists add up. Returns its flag."""
    merged = {}
    for one in settings:
        for key, value in one.items():
            merged[key] = merged.get(key, []) + value if isinstance(value, list) else value
    file = pathlib.Path(directory, "stopgap.yaml")
    file.write_text(json.dumps(merged, indent=2), "utf-8")
    return f"--config={file}"
