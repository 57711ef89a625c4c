"""Acts as a user with kubectl. acceptance_test.py runs it in a sandbox, on the virtual clock.

    acceptance_steps.py KUBECTL RESULT_FILE MANAGER_COMMAND...

It starts the manager, and writes its observations to RESULT_FILE as JSON.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
DB_HOME = "/database"  # acceptance_test.py mounts it.
MANAGER = "system:serviceaccount:ptah-system:ptah-operator"


def kubectl(*arguments, user="alice", **options):
    return subprocess.check_output(
        [sys.argv[1], f"--as={user}", "--as-group=system:masters", "--namespace=default",
         *arguments], text=True, **options)


def sql(database, statement):
    return subprocess.check_output([HERE / "database", "sql", "--dbname", database, "-c",
                                    statement], text=True, env={**os.environ, "HOME": DB_HOME})


def allow_connections(value):
    sql("template1", f"ALTER DATABASE postgres ALLOW_CONNECTIONS {value}")


def observe(seconds):
    """Waits, and returns the resources and their plans by kind."""
    time.sleep(seconds)
    kinds = "ptahmigrations,ptahschemas,ptahmigrationplans,ptahschemaplans"
    return {one["kind"]: one for one in json.loads(kubectl("get", kinds, "-o=json"))["items"]}


def columns():
    return sql("postgres", "SELECT table_name || '.' || column_name FROM information_schema.columns"
                " WHERE table_name IN ('orders', 'customers') ORDER BY 1").split()


def approval(family, objects):
    resource, plan = objects[f"Ptah{family}"], objects[f"Ptah{family}Plan"]
    resource_ref, plan_ref = ({field: one["metadata"][field] for field in ("name", "uid")}
                              for one in (resource, plan))
    return json.dumps({
        "apiVersion": plan["apiVersion"], "kind": f"Ptah{family}Approval",
        "metadata": {"name": "approval"},
        "spec": {f"{family.lower()}Ref": resource_ref, "planRef": plan_ref,
                 "planFingerprint": plan["spec"]["fingerprint"]}})


def take_steps(seen):
    allow_connections(False)
    time.sleep(5)
    kubectl("apply", "-f", HERE / "resources.yaml")
    seen["unreachable"] = observe(60)
    seen["still unreachable"] = observe(45)
    events = json.loads(kubectl("get", "events", "--field-selector=type=Warning", "-o=json"))
    seen["warnings"] = [f"{one['involvedObject']['kind']}: {one['message']}"
                        for one in events["items"]]
    allow_connections(True)
    seen["planned"] = {**observe(100), "columns": columns()}
    kubectl("apply", "-f", "-",
            input="".join(approval(family, seen["planned"]) for family in ("Migration", "Schema")))
    seen["approved"] = {**observe(100), "columns": columns()}


def violate_invariants():
    """Does what a buggy operator would. The ConfigMap marks the start of this in the history."""
    kubectl("create", "configmap", "violations-follow")
    claim = {"type": "Apply", "id": "x", "jobName": "x", "dispatchStarted": True}
    for resource, record in (("ptahschema/customers", "pendingObservation"),
                             ("ptahmigration/orders", "unresolvedRun")):
        both = {"activeOperation": claim, record: {"outcome": "Unknown"}}
        for status in (both, dict.fromkeys(both)):
            kubectl("patch", resource, "--subresource=status", "--type=merge",
                    "--patch", json.dumps({"status": status}), user=MANAGER)
    sql("postgres", (HERE / "registry/orders/v1/002_add_total.sql").read_text())
    pathlib.Path(DB_HOME, "dump").unlink()


def main():
    seen = {}
    with subprocess.Popen(sys.argv[3:]) as manager:
        try:
            take_steps(seen)
            manager.send_signal(signal.SIGSTOP)
            violate_invariants()
        except (subprocess.CalledProcessError, KeyError):
            seen["error"] = traceback.format_exc()
        pathlib.Path(sys.argv[2]).write_text(json.dumps(seen))


if __name__ == "__main__":
    main()
