#!/usr/bin/python3
"""Builds the Ptah operator and a PostgreSQL database into .stopgap/ptah, and writes the project
files of `./stopgap try --example ptah`, `ptah-exchanged` and `ptah-table` there.
`./stopgap replay --live` uses the same programs.
"""

import fcntl
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import yaml

sys.dont_write_bytecode = True
from rows import ROWS  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
TREE = HERE.parent.parent
CONFIG = TREE / "operator/config"


def image(name, digit):
    """No image is pulled, so any digest will do."""
    return f"registry.example/{name}@sha256:{digit * 64}"


def manager_command(manager, digit="0"):
    return [str(manager), *(f"--{name}-image={image(name, digit)}"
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
    """Returns the settings for PostgreSQL and the Pods. Creates a database in directory `state`."""
    template = create_database(state)
    database, pod, template, runner = (
        shlex.quote(str(path)) for path in (HERE / "database", HERE / "pod", template, runner))
    return {"dependency": f"exec {database} serve {template}",
            "dependency-dump": f"test -f ~/dump || {database} save && exec cat ~/dump",
            "dependency-restore": f"{database} restore",
            "pod-stub": f"exec {pod} {runner}"}


def write_webhooks(file):
    """Lets Pods start and Jobs be deleted while the one manager is down, as a second one would."""
    documents = list(yaml.safe_load_all((CONFIG / "webhook/webhooks.yaml").read_text()))
    for document in documents:
        for webhook in document.get("webhooks", []):
            if webhook["name"].startswith(("pod-intent.", "job-deletion.")):
                webhook["failurePolicy"] = "Ignore"
    file.write_text(yaml.safe_dump_all(documents))
    return file


def write_resources(file):
    """Lengthens the Apply's window, whose first third must outlast a restart and an election."""
    documents = list(yaml.safe_load_all((HERE / "resources.yaml").read_text()))
    for document in documents:
        document["spec"]["execution"]["activeDeadlineSeconds"] = 210
    file.write_text(yaml.safe_dump_all(documents))
    return file


def campaign(manager, runner, state):
    """Returns the contents of a project file. Writes files to directory `state`."""
    return {
        "build": f"{shlex.quote(str(TREE / 'tools/setup/component'))} ptah >/dev/null",
        "processes": [{"command": manager_command(manager)}],
        "crds": [str(CONFIG / "crd/crds.yaml")],
        "apply": [str(CONFIG / "rbac/rbac.yaml"), str(write_webhooks(state / "webhooks.yaml")),
                  str(HERE / "namespace.yaml"), str(write_resources(state / "resources.yaml"))],
        "steps": [{"apply": str(HERE / "approvals.yaml")}],
        **database_commands(runner, state),
        **yaml.safe_load((HERE / "checks.yaml").read_text()),
    }


def with_containers(settings, runner, state):
    """Returns a campaign whose Pods run from an image in directory `state`, and not as a stub."""
    root = state / "image"
    if not root.exists() or root.stat().st_mtime < runner.stat().st_mtime:
        shutil.rmtree(root, ignore_errors=True)
        subprocess.run([TREE / "tools/make_image", root, runner, "sh", "cp"], check=True)
    shutil.copytree(HERE / "registry", root / "ptah/registry", dirs_exist_ok=True)
    copies_itself = ["sh", "-c", "cp /usr/bin/ptah-runner /ptah/runner/run"]
    return {key: value for key, value in settings.items() if key != "pod-stub"} | {
        "apply": [*settings["apply"], str(HERE / "containers.yaml")],
        "images": {"registry.example/runner": {"directory": str(root), "entrypoint": copies_itself},
                   "registry.example/executor": {"directory": str(root)}},
        "dependency": settings["dependency"] + " --for-pods",
        "dependency-dump": f"exec {shlex.quote(str(HERE / 'database'))} dump",
    }


def row_workloads(manager):
    """Returns a workload for each row of the durable-write table."""
    workloads = {name: {"focus": focus} for name, focus in ROWS.items()}
    old = image("executor", "1")
    workloads["retirement"].update({
        "upgrade-from": shlex.join(manager_command(manager, "1")),
        "faults": ["no-all", "no-pruned-job", "crash"],
        "rules": [{
            "match": {"check": ["state", "omitted", "kept", "late"], "state": [
                f'PtahSchema: object.status.executionBinding.executorImage != "{old}" && '
                f'objects.exists(o, o.?spec.executorImage.orValue("") == "{old}")']},
            "action": "ignore",
            "reason": "The old version's plans remain, and their approvals are stale."}]})
    return workloads


def build(state, *programs):
    """Builds programs such as "runner/ptah-runner" in operator/, and returns their paths."""
    config = os.environ.get("STOPGAP_CONFIG")
    subprocess.run(
        ["bash", "-o", "pipefail", "-c",
         '"$@" 2>&1 | tools/setup/progress "stopgap: building"', "-",
         "tools/bazel", "build", "--curses=no", "--color=no",
         *([f"--config={config}"] if config else []), f"--symlink_prefix={state}/bazel-",
         *("//operator/" + program.replace("/", ":") for program in programs)],
        cwd=TREE, check=True)
    return [state / "bazel-bin/operator" / program for program in programs]


def main():
    if sys.argv[1:]:
        print(__doc__, file=sys.stderr)
        return 2
    state = TREE / ".stopgap/ptah"
    state.mkdir(parents=True, exist_ok=True)
    try:
        with open(state / "lock", "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            runner, *managers = build(state, "runner/ptah-runner", "manager/ptah-manager",
                                      "manager/ptah-manager-exchanged")
            install(state, runner, *managers)
            central = {"focus": ROWS["mark"] + ROWS["create"] + ROWS["outcome"]}
            usual, exchanged = (campaign(manager, runner, state) for manager in managers)
            for name, settings in (
                    ("ptah", with_containers(usual, runner, state) | central),
                    ("ptah-exchanged", with_containers(exchanged, runner, state) | central),
                    ("ptah-table", usual | {"workloads": row_workloads(managers[0])})):
                text = yaml.safe_dump(settings, sort_keys=False)
                (state / f"{name}.yaml").write_text(text)
    except subprocess.CalledProcessError:
        print("stopgap: could not set up the example", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
