"""The commands that benchmark_try.py times, each with a small and a large input."""

import dataclasses
import json
import pathlib
import subprocess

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
    steps: int = 0  # so many edits of the resource,
    options: int = 0  # so many Boolean fields in its CRD,
    companions: int = 0  # and so many Deployments in a bundle beside the controller's own.


def shards(arguments: str) -> Input:
    names = [f"{number}.json" for number in range(1, 5)]
    gates = (f"gate {arguments} --shard {name[0]}/4 --json {name}" for name in names)
    return Input("merge " + " ".join(names), before=tuple(gates))


def regression(name: str) -> Input:
    return Input(f"replay {{root}}/scenarios/regressions/{name}.schedule")


ONE = "gate migration-always"
BUG = "--exchange mark,create"
TABLE = "try --max-runs 1 --faults crash --table writes.md"
EDITS = "try --faults derived-edit"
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
    "try, walks": (Input("try --swarm 4", children=3, steps=1),
                   Input("try --swarm 40", children=3, steps=1)),
    "try, table": (Input(TABLE, children=3), Input(TABLE, children=30)),
    "try, derived edits": (Input(EDITS, children=1, options=2),
                           Input(EDITS, children=1, options=20)),
    "try, companions": (Input("try --max-runs 12", children=10, companions=1),
                        Input("try --max-runs 12", children=10, companions=10)),
    "edit, one scenario": (Input(ONE, before=(ONE,), edits="lifecycle/migration/settle.cc"),
                           Input(ONE, before=(ONE,), edits="lifecycle/dispatch/driver.h")),
}


def definition(options: int) -> object:
    unknown = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    fields = {f"option{number}": {"type": "boolean"} for number in range(options)}
    schema = {**unknown, "properties": {"spec": {**unknown, "properties": fields}}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "apps.example.dev"},
            "spec": {"group": "example.dev", "names": {"kind": "App", "plural": "apps"},
                     "scope": "Namespaced",
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "subresources": {"status": {}},
                                   "schema": {"openAPIV3Schema": schema}}]}}


def deployment(name: str, image: str) -> object:
    labels = {"app": name}
    container = {"name": "main", "image": image, "command": ["sleep", "infinity"]}
    return {"apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels},
                                  "spec": {"containers": [container]}}}}


def write_bundle(companions: int, directory: pathlib.Path) -> dict[str, object]:
    """Returns the settings that install it."""
    subprocess.run([TREE / "tools/make_image", directory / "image", "sleep"], check=True)
    group = "rbac.authorization.k8s.io"
    binding = {"apiVersion": f"{group}/v1", "kind": "ClusterRoleBinding",
               "metadata": {"name": "operator"},
               "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": "cluster-admin"},
               "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "default"}]}
    objects = [binding, deployment("operator", "operator"),
               *(deployment(f"companion-{number}", "companion") for number in range(companions))]
    (directory / "bundle.yaml").write_text("\n---\n".join(map(json.dumps, objects)))
    return {"install": {"manifests": ["bundle.yaml"]},
            "images": {"companion": {"directory": "image"}},
            "processes": [{"command": FAN_OUT.split(), "deployment": "operator"}]}


def write_project(given: Input, directory: pathlib.Path) -> None:
    """JSON is YAML too."""
    app = {"apiVersion": "example.dev/v1", "kind": "App",
           "metadata": {"name": "main", "namespace": "shop"}, "spec": {"size": given.children}}
    steps = [{"patch": {"object": "App/shop/main", "merge": {"spec": {"image": f"db:{number}"}}}}
             for number in range(given.steps)]
    project = {"processes": [{"command": FAN_OUT.split()}], "crds": ["crd.yaml"],
               "apply": ["app.yaml"], "steps": steps,
               **(write_bundle(given.companions, directory) if given.companions else {})}
    files = {"crd.yaml": definition(given.options), "app.yaml": app, "stopgap.yaml": project}
    for name, content in files.items():
        (directory / name).write_text(json.dumps(content))
