#!/usr/bin/python3
"""Crash-tests the Ptah operator on PostgreSQL. `./stopgap try --example ptah` runs this script.

    example.py ptah|ptah-exchanged [OPTIONS OF TRY]
    example.py build

It builds the manager and the runner, and calls `stopgap try` with public options only. `build` only
puts the programs and a database into .stopgap/ptah, for `./stopgap replay --live`.
"""

import fcntl
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import yaml

HERE = pathlib.Path(__file__).resolve().parent
TREE = HERE.parent.parent
CONFIG = TREE / "operator/config"


def manager_command(manager):
    """No image is pulled, so any digest will do."""
    return [str(manager), *(f"--{name}-image=registry.example/{name}@sha256:{'0' * 64}"
                            for name in ("executor", "runner", "controller"))]


def create_database(state):
    """Returns the data directory that every sandbox copies, creating it in directory `state`."""
    template, partial = state / "database", state / "database.new"
    if not template.exists() or template.stat().st_mtime < (HERE / "ledger.sql").stat().st_mtime:
        for directory in (template, partial):
            shutil.rmtree(directory, ignore_errors=True)
        subprocess.run([HERE / "database", "init", partial], check=True)
        partial.rename(template)
    return template


def install(state, *programs):
    """Fills directory `state` for `stopgap replay --live`."""
    create_database(state)
    for program in map(pathlib.Path, programs):
        if not (state / program.name).is_symlink():
            (state / program.name).symlink_to(program.absolute())


def database_commands(runner, state):
    """Returns the options for PostgreSQL and the Pods. Creates a database in directory `state`."""
    template = create_database(state)
    database, pod, template, runner = (
        shlex.quote(str(path)) for path in (HERE / "database", HERE / "pod", template, runner))
    return {"dependency": f"exec {database} serve {template}",
            "dependency-dump": f"test -f ~/dump || {database} save && exec cat ~/dump",
            "dependency-restore": f"{database} restore",
            "pod-stub": f"exec {pod} {runner}"}


def write_webhooks(file):
    """Lets Pods start while the one manager is down. In a cluster, a second replica admits them."""
    documents = list(yaml.safe_load_all((CONFIG / "webhook/webhooks.yaml").read_text()))
    for document in documents:
        for webhook in document.get("webhooks", []):
            if webhook["name"].startswith("pod-intent."):
                webhook["failurePolicy"] = "Ignore"
    file.write_text(yaml.safe_dump_all(documents))
    return file


def try_options(runner, state):
    """Returns the values of each option of `stopgap try`. Writes files to directory `state`."""
    return {
        "crds": [CONFIG / "crd/crds.yaml"],
        "apply": [CONFIG / "rbac/rbac.yaml", write_webhooks(state / "webhooks.yaml"),
                  HERE / "namespace.yaml", HERE / "resources.yaml"],
        "then-apply": [HERE / "approvals.yaml"],
        "horizon": ["6m"],  # Longer than the Leases and the Jobs' TTL.
        "timeout": ["15m"],
        "cluster-fault": ["jobs-pruned"],
        **{name: [command] for name, command in database_commands(runner, state).items()},
        **yaml.safe_load((HERE / "checks.yaml").read_text()),
    }


def as_arguments(options):
    return [f"--{name}={value}" for name, values in options.items() for value in values]


def build(state, *programs):
    """Builds programs such as "runner/ptah-runner" in operator/, and returns their paths."""
    subprocess.run(
        ["bash", "-o", "pipefail", "-c", '"$@" 2>&1 | tools/progress "stopgap: building"', "-",
         "bazel", "build", "--config=release", "--curses=no", "--color=no",
         f"--symlink_prefix={state}/bazel-",
         *("//operator/" + program.replace("/", ":") for program in programs)],
        cwd=TREE, check=True)
    return [state / "bazel-bin/operator" / program for program in programs]


def main():
    if sys.argv[1:2] not in (["ptah"], ["ptah-exchanged"], ["build"]) or "--" in sys.argv:
        print(__doc__, file=sys.stderr)
        return 2
    state = TREE / ".stopgap/ptah"
    state.mkdir(parents=True, exist_ok=True)
    try:
        with open(state / "lock", "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if sys.argv[1] == "build":
                install(state, *build(state, "manager/ptah-manager", "runner/ptah-runner",
                                      "manager/ptah-manager-exchanged"))
                return 0
            manager, runner = build(
                state, sys.argv[1].replace("ptah", "manager/ptah-manager"), "runner/ptah-runner")
            options = try_options(runner, state)
    except subprocess.CalledProcessError:
        print("stopgap: could not set up the example", file=sys.stderr)
        return 2
    for name in ("--focus", "--horizon", "--timeout"):  # The user's value replaces the example's.
        if any(word.split("=")[0] == name for word in sys.argv):
            del options[name[2:]]
    arguments = as_arguments(options)
    launcher = TREE / "stopgap"
    return os.execv(
        launcher, [launcher, "try", *arguments, *sys.argv[2:], "--", *manager_command(manager)])


if __name__ == "__main__":
    sys.exit(main())
