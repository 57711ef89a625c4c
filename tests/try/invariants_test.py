"""Tests the variables of invariants, and those that are vacuous or fail without any fault."""

import pytest

from support.shell_project import ShellProject, exists

pytestmark = [pytest.mark.usefixtures("shared_sandbox"), pytest.mark.installs("full-test")]

MARK = "post $maps '{metadata: {name: done}}'"
DONE = [exists("done")]
ONE_LOCK = 'created.filter(o, o.metadata.name == "lock").size() <= 1'
LOCK = "post $maps '{metadata: {name: lock}}'; api $maps/lock -X DELETE"
CREDITS = 'externalState.postgres.databases.shop.tables["public.credits"].rows'
CREDIT = "psql -h localhost -U postgres shop -c 'INSERT INTO credits VALUES (100)'"
DATABASE = {"postgres": {"databases": ["shop"], "setup": "CREATE TABLE credits (amount integer)"},
            "hosts": ["localhost"], "expect": DONE}


@pytest.fixture
def project(try_program, directory):
    return ShellProject(try_program, directory)


# With a database, a crash repeats the run instead of restoring a snapshot.
@pytest.mark.parametrize("settings", [{"expect": DONE}, DATABASE], ids=["restored", "repeated"])
def test_a_deleted_object_still_counts_after_a_crash(project, settings):
    project.configure(f"api $maps/done || {{ {LOCK}; {MARK}; }}", invariant=[ONE_LOCK],
                      **settings)
    output = project.run(1, "try", "--parallel=1")
    assert "BUG 1  the cluster violates the invariant created" in output
    assert 'crashes after "delete ConfigMap default/lock"' in output


def test_objects_that_are_created_once_pass(project):
    project.configure(
        f"{MARK} && {{ {LOCK}; }}; api $maps/lock -X DELETE", expect=DONE,
        apply=[project.write("given.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: a}}")],
        invariant=[ONE_LOCK, 'created.all(o, o.kind == "ConfigMap")'])
    assert "vacuous" not in project.run(0, "try", "--parallel=1")


def test_sql_that_runs_twice_breaks_an_invariant_about_rows(project):
    once = f"{CREDITS}.filter(r, r.amount == 100).size() <= 1"
    project.configure(f"api $maps/done || {{ {CREDIT}; {MARK}; }}", invariant=[once], **DATABASE)
    output = project.run(1, "try", "--parallel=1", "--max-runs=2")
    assert "violates the invariant externalState" in output
    assert "faults      none" not in output


@pytest.mark.parametrize(("invariant", "code", "message"), [
    (f"{CREDITS}.filter(r, r.amout == 100).size() <= 1", 2, "no such key: amout"),
    ("!has(externalState.postgress)", 2, "has no key postgress; its keys are"),
    (f"{CREDITS}.filter(r, r.?amout.orValue(0) == 100).size() <= 1", 0,
     f"vacuous: no {CREDITS}[*].amout existed")], ids=["column", "part", "guarded"])
def test_a_misspelt_key_is_named(project, invariant, code, message):
    project.configure(f"{CREDIT}; {MARK}", invariant=[invariant], **DATABASE)
    assert message in project.run(code, "check")


def test_the_items_of_a_rest_api_and_the_files_of_a_stub_are_values(project):
    project.configure(
        """curl -s -H 'Content-Type: application/json' -d '{"age": 7}' api.example.com/users
        job work""", rest_api={"port": 80}, hosts=["api.example.com"],
        pod_stub="echo 1 >>$STUB_DIR/log",
        expect=['externalState.api["/users"].exists(id, user, user.age == 7)',
                'externalState.files["pod/log"].lines == ["1"]', 'external.contains("pod/log")'])
    project.run(0, "check")


@pytest.mark.parametrize("expect", [DONE, [exists("never")]], ids=["healthy", "inconclusive"])
def test_a_violation_without_any_fault_has_a_schedule(project, expect):
    project.configure(f"{MARK} && {{ {LOCK}; {LOCK}; }}", invariant=[ONE_LOCK], expect=expect)
    assert "1 bug without any fault" in project.run(1, "check")
    output = project.run(1, "try", "--parallel=1", "--max-runs=1")
    assert "BUG 1  the cluster violates the invariant" in output
    assert "faults      none" in output
    assert ("no faults were injected" in output) == (expect != DONE)
    schedule = (project.directory / "schedules/latest/1.schedule").resolve()
    assert "reproduced exactly" in project.run(1, "replay", schedule)
    project.configure(f"{MARK} && {{ {LOCK}; }}", invariant=[ONE_LOCK], expect=DONE)
    project.run(0, "replay", schedule)


def test_a_kind_is_vacuous_only_if_no_shard_and_no_workload_has_it(project):
    # Only a restarted controller creates the Secret, and only one workload has the Service.
    service = project.write("service.yaml", """{apiVersion: v1, kind: Service, metadata: {name: a},
        spec: {ports: [{port: 80}]}}""")
    project.configure(
        f"{MARK} || post api/v1/namespaces/default/secrets '{{metadata: {{name: a}}}}'",
        invariant=["Secret: true", "Service: true", "Job: true"], expect=DONE,
        rules=[{"match": {"check": ["extra"]}, "action": "ignore", "reason": "a"}],
        workloads={"with": {"apply": [service]}, "without": {}})
    assert "vacuous: no Secret existed in a run without faults" in project.run(0, "check")
    for shard in "123":
        flags = "--parallel=1", f"--shard={shard}/3", f"--json={shard}.json"
        assert "vacuous" not in project.run(3, "try", *flags)
    output = project.run(0, "merge", "1.json", "2.json", "3.json", "--json=all.json")
    line = "vacuous: no Job existed in any run for the invariant Job: true"
    assert line in output
    assert output.count("; 1 vacuous invariant\n") == 1
    assert [note for note in project.notes("all.json") if "vacuous" in note] == [line]
