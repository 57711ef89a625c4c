"""Acts as a user with kubectl. acceptance_test.py runs it in a sandbox, on the virtual clock.

    acceptance_steps.py KUBECTL RESULT_FILE MANAGER_COMMAND...

It starts the manager, and writes its observations to RESULT_FILE as JSON.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
DB_HOME = "/database"  # acceptance_test.py mounts it.
REGISTRY = pathlib.Path(DB_HOME, "registry")  # The Pods read it there.
RESOURCES = {"PtahMigration": "ptahmigration/orders", "PtahSchema": "ptahschema/customers"}
MANAGER = "system:serviceaccount:ptah-system:ptah-operator"


def kubectl_command(*arguments, user="alice"):
    return [sys.argv[1], f"--as={user}", "--as-group=system:masters", "--namespace=default",
            *arguments]


def kubectl(*arguments, user="alice", **options):
    return subprocess.check_output(kubectl_command(*arguments, user=user), text=True, **options)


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


def observe_when(is_done):
    """Like `observe`, but waits until `is_done` accepts the migration's and schema's status."""
    for _ in range(60):
        objects = observe(10)
        if is_done(objects["PtahMigration"]["status"], objects["PtahSchema"]["status"]):
            break
    return objects


def are_in_sync(*statuses):
    return all(status["phase"] == "InSync" for status in statuses)


def is_blocked(status):
    return any((one["type"], one["status"]) == ("Blocked", "True") for one in status["conditions"])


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


@contextlib.contextmanager
def watching(resource, statuses):
    """Appends each status that `resource` has during the block to `statuses`."""
    file = pathlib.Path(sys.argv[2]).with_name(resource.replace("/", "-"))
    command = kubectl_command("get", resource, "--watch", "-o=jsonpath={.status}{'\\n'}")
    with file.open("w") as output, subprocess.Popen(command, stdout=output) as watch:
        try:
            yield
        finally:
            watch.terminate()
    statuses.extend(json.loads(line) for line in file.read_text().splitlines() if line)


@contextlib.contextmanager
def watching_both(seen, step):
    """Stores the statuses of both resources during the block in `seen[step]`, by kind."""
    with contextlib.ExitStack() as watches:
        for kind, resource in RESOURCES.items():
            statuses = seen.setdefault(step, {}).setdefault(kind, [])
            watches.enter_context(watching(resource, statuses))
        yield


def push(repository, tag, base, files):
    """Points `tag` at the artifact of the tag `base` with `files`. The old artifact stays."""
    directory, new = REGISTRY / repository / tag, REGISTRY / "new"
    shutil.copytree(REGISTRY / repository / base, new)
    for name, text in files.items():
        (new / name).write_text(text)
    if directory.exists():
        directory.rename(directory.with_name(f"{tag}-old"))
    new.rename(directory)


def edit(resource, spec):
    kubectl("patch", resource, "--type=merge", "--patch", json.dumps({"spec": spec}))


def ship_and_correct_bad_releases(seen):
    table = (REGISTRY / "customers/v1/customers.table").read_text()
    push("customers", "v2", "v1", {"customers.table": table + "xmin integer\n"})  # A system column.
    push("orders", "v2", "v1", {"003_add_note.sql": "ALTER TABLE odrers ADD note text;"})
    with watching_both(seen, "statuses while failing"):
        time.sleep(1)
        always = {"policy": {"apply": "Always"}}
        edit("ptahmigration/orders", {"artifact": {"ociRef": "oci://orders:v2"}, **always})
        edit("ptahschema/customers", {"desired": {"ociRef": "oci://customers:v2"}, **always})
        observe_when(lambda _, schema: schema["phase"] == "Failed")
        seen["failing"] = {**observe(70), "columns": columns()}  # Both have begun to retry.
    push("customers", "v2", "v1", {"customers.table": table + "x_min integer\n"})
    push("orders", "v2", "v1", {"003_add_note.sql": "ALTER TABLE orders ADD note text;"})
    edit("ptahmigration/orders", {"interval": "1m"})
    seen["dirty"] = observe_when(lambda migration, schema: are_in_sync(schema)
                                 and is_blocked(migration))
    sql("postgres", "DELETE FROM ptah_history WHERE dirty")
    edit("ptahmigration/orders", {"interval": "24h"})
    seen["corrected"] = {**observe_when(are_in_sync), "columns": columns()}


def correct_a_half_applied_file(seen):
    def rows():
        return sql("postgres", "SELECT id FROM orders ORDER BY 1").split()

    first = "INSERT INTO orders VALUES (1); COMMIT;"
    push("orders", "v3", "v2", {"004_fill.sql": f"{first} INSERT INTO odrers VALUES (2);"})
    edit("ptahmigration/orders", {"artifact": {"ociRef": "oci://orders:v3"},
                                  "policy": {"transactionMode": "none"}})
    observe_when(lambda migration, _: "unresolvedRun" in migration)
    push("orders", "v3", "v2", {"004_fill.sql": f"{first} INSERT INTO orders VALUES (2);"})
    edit("ptahmigration/orders", {"interval": "12h"})  # Any edit resolves the tag again.
    seen["half applied"] = {**observe(110), "rows": rows()}
    sql("postgres", "DELETE FROM orders; DELETE FROM ptah_history WHERE dirty")
    migration = seen["half applied"]["PtahMigration"]
    kubectl("apply", "-f", "-", input=json.dumps({
        "apiVersion": migration["apiVersion"], "kind": "PtahMigrationRunAcknowledgment",
        "metadata": {"name": "undone"},
        "spec": {"migrationRef": {"name": "orders", "uid": migration["metadata"]["uid"]},
                 "operationID": migration["status"]["unresolvedRun"]["operationID"]}}))
    seen["acknowledged"] = {**observe_when(are_in_sync), "rows": rows()}


def apply_without_effect(seen):
    """Declares a column that the database drops again, and counts how often it is added."""
    unrecorded = "SET session_replication_role = replica"  # Turns the ledger's trigger off.
    sql("postgres", f"""
        {unrecorded}; CREATE SCHEMA test; CREATE SEQUENCE test.applies;
        CREATE FUNCTION test.undo() RETURNS event_trigger LANGUAGE plpgsql {unrecorded} AS $$ BEGIN
          IF EXISTS (SELECT FROM pg_attribute WHERE attname = 'ghost') THEN
            PERFORM nextval('test.applies');
            ALTER TABLE public.customers DROP ghost;
          END IF;
        END $$;
        CREATE EVENT TRIGGER undo ON ddl_command_end EXECUTE FUNCTION test.undo()""")
    table = (REGISTRY / "customers/v2/customers.table").read_text()
    push("customers", "v3", "v2", {"customers.table": table + "ghost integer\n"})
    edit("ptahschema/customers", {"desired": {"ociRef": "oci://customers:v3"}, "interval": "1m"})
    seen["statuses without effect"] = []
    with watching("ptahschema/customers", seen["statuses without effect"]):
        time.sleep(320)
    seen["applies without effect"] = int(sql("postgres", "SELECT nextval('test.applies') - 1"))
    sql("postgres", f"{unrecorded}; DROP SCHEMA test CASCADE; ALTER TABLE customers ADD ghost int")
    seen["repaired"] = observe_when(are_in_sync)
    edit("ptahschema/customers", {"interval": "24h"})


def lose_the_secret(seen):
    def name_it(*statuses):
        return all("renamed" in str(status["conditions"]) for status in statuses)

    for resource in RESOURCES.values():
        edit(resource, {"target": {"urlFrom": {"name": "renamed"}}})
    seen["secret missing"] = observe_when(name_it)
    secret = json.loads(kubectl("get", "secret/database", "-o=json"))
    kubectl("create", "-f", "-", input=json.dumps({**secret, "metadata": {"name": "renamed"}}))
    seen["secret created"] = observe_when(are_in_sync)


def take_steps(seen):
    shutil.copytree(HERE / "registry", REGISTRY)
    allow_connections(False)
    time.sleep(5)
    kubectl("apply", "-f", HERE / "resources.yaml")
    with watching_both(seen, "statuses while unreachable"):
        time.sleep(165)
    allow_connections(True)
    planned = observe_when(lambda *both: all(one["phase"] == "AwaitingApproval" for one in both))
    seen["planned"] = {**planned, "columns": columns()}
    kubectl("apply", "-f", "-",
            input="".join(approval(family, seen["planned"]) for family in ("Migration", "Schema")))
    seen["approved"] = {**observe_when(are_in_sync), "columns": columns()}
    ship_and_correct_bad_releases(seen)
    correct_a_half_applied_file(seen)
    apply_without_effect(seen)
    lose_the_secret(seen)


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
