"""The commands that benchmark_try.py times, each with a small and a large input."""

import dataclasses
import json
import pathlib
import shutil

TREE = pathlib.Path(__file__).resolve().parents[2]
CONTROLLERS = TREE / "tests/controllers"
FAN_OUT = f"/usr/bin/python3 -SB {CONTROLLERS}/fan_out.py"
SIZES = ("small", "large")


@dataclasses.dataclass(frozen=True)
class Input:
    """Commands are arguments of `stopgap`, in which {root} stands for its checkout."""

    command: str
    code: int = 0  # The expected exit code.
    before: tuple[str, ...] = ()  # They run first, in the same directory, and are not measured.
    edits: str = ""  # A C++ file of the checkout, which is changed while the command runs.
    children: int = 0  # If set, the directory has a project of fan_out.py with so many ConfigMaps,
    steps: int = 0  # and so many edits of the resource.


def shards(arguments: str) -> Input:
    names = [f"{number}.json" for number in range(1, 5)]
    gates = (f"gate {arguments} --shard {name[0]}/4 --json {name}" for name in names)
    return Input("merge " + " ".join(names), before=tuple(gates))


def regression(name: str) -> Input:
    return Input(f"replay {{root}}/scenarios/regressions/{name}.schedule")


ONE = "gate migration-always"
BUG = "--exchange mark,create"
INIT = f"init --force app.yaml -- {FAN_OUT}"
# In the order in which they run. The edits come last, because they leave a build outdated.
CASES: dict[str, tuple[Input, Input]] = {
    "gate": (Input(ONE), Input("gate")),
    "gate --quick": (Input(ONE + " --quick"), Input("gate --quick")),
    "failing gate": (Input(f"gate schema-job-deleted {BUG}", 1), Input(f"gate --quick {BUG}", 1)),
    "walks": (Input("gate --swarm 100"), Input("gate --swarm 5000")),
    "table": (Input("table"), Input("table --all")),
    "witness": (Input("witness schema-always dispatch-mark"),
                Input("witness schema-job-deleted unknown-outcome")),
    "replay": (regression("lease-for-a-retired-claim"),
               regression("renamed-secret-in-another-namespace")),
    "merge": (shards("schema-always migration-always"), shards("")),
    "HTML report": (Input(f"gate schema-always {BUG} --faults-max 1 --html report.html", 1),
                    Input(f"gate *-deleted {BUG} --faults-max 2 --html report.html", 1)),
    "init": (Input(INIT, children=10), Input(INIT, children=100)),
    "check": (Input("check", children=10), Input("check", children=100)),
    "try, children": (Input("try --max-runs 12", children=10),
                      Input("try --max-runs 12", children=100)),
    "try, steps": (Input("try --max-runs 4", children=1, steps=5),
                   Input("try --max-runs 4", children=1, steps=50)),
    "edit, one scenario": (Input(ONE, before=(ONE,), edits="lifecycle/migration/settle.cc"),
                           Input(ONE, before=(ONE,), edits="lifecycle/dispatch/driver.h")),
}


def write_project(given: Input, directory: pathlib.Path) -> None:
    """JSON is YAML too."""
    shutil.copy(CONTROLLERS / "objects/crd.yaml", directory)
    app = {"apiVersion": "example.dev/v1", "kind": "App",
           "metadata": {"name": "main", "namespace": "shop"}, "spec": {"size": given.children}}
    steps = [{"patch": {"object": "App/shop/main", "merge": {"spec": {"image": f"db:{number}"}}}}
             for number in range(given.steps)]
    project = {"processes": [{"command": FAN_OUT.split()}], "crds": ["crd.yaml"],
               "apply": ["app.yaml"], "steps": steps}
    (directory / "app.yaml").write_text(json.dumps(app))
    (directory / "stopgap.yaml").write_text(json.dumps(project))
