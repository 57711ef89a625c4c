"""Tests controllers that use PostgreSQL, a REST API or another dependency."""

import os
import re
import shutil

import pytest

import table
from support import TREE, shared_sandboxes, try_setup
from support.programs import Program

pytestmark = pytest.mark.usefixtures("shared_sandbox", "compiled_cases")

CASES = TREE / "tests/controllers"
PROGRAM = f"{table.PYTHON} database_controllers.py"
REST_API = {"port": 8000, "answers": {"GET /health": {"status": "ok"}}}
SCHEDULE = """CREATE TABLE schedule AS SELECT timestamptz '2000-01-01' AS last;
              CREATE TABLE invoices (amount int)"""


def postgres(**settings):
    return {"postgres": {"user": "admin", **settings}, "hosts": ["db.example.com"]}


@pytest.fixture
def stopgap(try_program, directory):
    """Runs a command on a controller, checks the exit code and returns the output."""
    def run(code, command, controller, settings, *words):
        config = try_setup.write_config(directory, {
            "processes": [{"command": [*PROGRAM.split(), controller, *words]}],
            "crds": ["objects/crd.yaml"], "apply": ["objects/app.yaml"], "faults": ["crash"],
        } | settings)
        flags = ["--parallel=1"] if command == "try" else []
        return Program(try_program, CASES).run(
            code, command, config, f"--schedule-dir={directory}/schedules", *flags)

    return run


class TestDependency:
    @pytest.mark.nightly(stage="try")
    def test_keeps_its_data_without_a_dump(self, stopgap):
        settings = {"dependency": f"exec {PROGRAM} server"}
        output = stopgap(0, "try", "needs_its_data", settings)
        assert "dependency is not compared" in output
        assert "no crash is placed between two calls" in output
        stopgap(0, "try", "needs_its_data", settings | {"dependency-restore": "true"})

    def test_an_exit_during_a_run_is_an_error(self, stopgap):
        output = stopgap(2, "try", "gives_advice", {"dependency": "sleep 100; echo full; exit 7"})
        assert "dependency exited with code 7: full" in output

    def test_a_server_that_dies_below_its_command_is_an_error(self, stopgap):
        command = f"{PROGRAM} server & sleep 100; kill $!; exec sleep infinity"
        output = stopgap(2, "try", "gives_advice", {"dependency": command})
        assert "dependency no longer listens at 127.0.0.1:8000" in output

    @pytest.mark.nightly
    def test_real_time_does_not_lose_the_data_silently(self, stopgap):
        settings = {"dependency": f"exec {PROGRAM} server", "real-time": True, "real-horizon": "1s"}
        assert "a crash would lose the data" in stopgap(3, "try", "needs_its_data", settings)


@pytest.mark.installs("postgres")
class TestPostgres:
    def test_the_example_runs_its_sql_twice_as_the_page_shows(self, try_program, directory):
        reports = []
        for _ in range(2):
            shutil.rmtree(directory / "schedules", ignore_errors=True)
            output = Program(try_program, directory).report(
                1, "try --example migration --faults crash --parallel 1 --json report.json")
            reports.append((output, (directory / "report.json").read_text()))
        assert reports[0] == reports[1]
        page = (TREE / "docs/try/applications.md").read_text()
        for line in re.search(r"    BUG 1.*?\n\n", page, re.DOTALL)[0].splitlines():
            assert line.strip(" .") in output

    @pytest.mark.parametrize("faults", ["crash", pytest.param("all", marks=pytest.mark.nightly)])
    def test_the_fixed_example_passes(self, try_program, directory, faults):
        Program(try_program, directory).report(
            0, f"try --example migration-fixed --faults {faults} --parallel 1")

    @pytest.mark.nightly(stage="try")
    def test_times_gaps_salts_and_locks_are_no_finding(self, stopgap):
        output = stopgap(0, "try", "repeats_harmlessly", postgres(setup="""
            CREATE USER app;
            CREATE TABLE teams (id serial PRIMARY KEY, name text UNIQUE,
                                seen timestamptz DEFAULT now());
            CREATE TABLE members (id int GENERATED ALWAYS AS IDENTITY,
                                  team int UNIQUE REFERENCES teams)
            """))
        assert "WARNING" not in output
        assert "`at-most-once` sees no SQL" in output

    @pytest.mark.nightly(stage="try")
    @pytest.mark.parametrize(("mistake", "fault", "trigger"), [
        ("absent", "failed-read", '"SQL SELECT FROM invoices WHERE amount = ?" fails once'),
        ("done", "rejected-write", '"SQL INSERT INTO invoices VALUES (?)" fails once'),
        ("repeated", "lost-response", 'the response to "INSERT in the database" is lost')])
    def test_sql_fails_too(self, stopgap, mistake, fault, trigger):
        settings = postgres(setup=SCHEDULE) | {"faults": [fault]}
        assert trigger in " ".join(stopgap(1, "try", "books_once", settings, mistake).split())
        stopgap(0, "try", "books_once", settings)

    @pytest.mark.nightly(stage="try")
    @pytest.mark.parametrize("first", [
        "SELECT", pytest.param("SET synchronous_commit = off", marks=pytest.mark.nightly)])
    def test_a_crash_follows_each_commit(self, stopgap, first):
        output = stopgap(1, "try", "skips_grant", postgres(databases=["shop"]), first)
        assert "Missing external entry databases.shop.schemas.sales.grants[=U/admin]" in output
        assert 'crashes after "CREATE SCHEMA in the database"' in output
        assert "0 of 0" not in output

    @pytest.mark.nightly(stage="try")
    @pytest.mark.parametrize(("form", "code"), [
        ("faulty", 1), pytest.param("fixed", 0, marks=pytest.mark.nightly)])
    def test_a_crash_follows_the_commit_of_a_mere_timestamp(self, stopgap, form, code):
        output = stopgap(code, "try", "claims_by_time", postgres(setup=SCHEDULE), form)
        assert ("Missing external entry" in output) == (form == "faulty")

    @pytest.mark.nightly
    def test_an_upgrade_follows_the_commit_of_a_mere_timestamp(self, stopgap):
        settings = postgres(setup=SCHEDULE) | {"upgrade-from": f"{PROGRAM} claims_by_time"}
        assert "Missing external entry" in stopgap(1, "try", "claims_by_time", settings, "fixed")

    @pytest.mark.nightly(stage="try")
    def test_the_same_sql_may_have_another_effect(self, stopgap, try_program, directory):
        assert "volumes.rows" in stopgap(1, "try", "leaks_reference", postgres(setup="""
            CREATE SCHEMA a; CREATE TABLE a.volumes AS SELECT 0 AS users;
            CREATE SCHEMA b; CREATE TABLE b.volumes (users int)"""))
        schedule = directory / "schedules/latest/1.schedule"
        assert "predicts_commits: true" in schedule.read_text()
        assert "is not dumped after each commit" in schedule.with_name("report.html").read_text()
        assert "reproduced exactly" in Program(try_program, CASES).run(
            1, "replay", schedule, "--trust")

    @pytest.mark.nightly(stage="try")
    def test_the_report_says_that_nothing_was_predicted(self, stopgap, directory):
        settings = postgres(setup=SCHEDULE) | {"invariant": ["App: true"]}
        stopgap(0, "try", "claims_by_time", settings, "fixed")
        page = (directory / "schedules/latest/report.html").read_text()
        assert "no commit to PostgreSQL could be predicted" in page

    @pytest.mark.nightly
    def test_a_run_with_a_wrong_prediction_is_repeated(self, stopgap, directory):
        settings = postgres(setup="CREATE TABLE state AS SELECT NULL::boolean AS is_late")
        output = stopgap(1, "try", "stores_lateness", settings | {"faults": ["lost-request"]})
        assert '"is_late": true' in output
        assert "predicts_commits: true" in (directory / "schedules/latest/1.schedule").read_text()

    @pytest.mark.nightly
    @pytest.mark.parametrize("controller", ["closes_database", "hides_password"])
    def test_a_skipped_dump_causes_no_finding(self, stopgap, controller):
        stopgap(0, "try", controller, postgres(databases=["postgres", "shop"], setup="""
            CREATE FUNCTION add_user(name text, secret text) RETURNS void LANGUAGE plpgsql
            AS $$ BEGIN EXECUTE format('CREATE USER %I PASSWORD %L', name, secret); END $$"""))

    @pytest.mark.nightly
    @pytest.mark.parametrize("form", ["alone", "url"])
    def test_a_password_must_match_its_secret(self, stopgap, form):
        settings = postgres(setup="CREATE USER app")
        assert "does not match" in stopgap(1, "try", "sets_password", settings, form)
        stopgap(0, "try", "sets_password", settings | {"faults": ["default"]}, form, "fixed")

    @pytest.mark.nightly(stage="try")
    def test_a_login_needs_the_given_password_and_port(self, stopgap):
        def logs_in_with(password):
            script = (f"psql postgresql://admin:{password}@db.example.com:6432/postgres -c SELECT "
                      f"&& exec {PROGRAM} gives_advice")
            return postgres(port=6432, password="sesame") | {
                "processes": [{"command": ["sh", "-c", script]}]}

        stopgap(0, "check", "", logs_in_with("sesame"))
        output = stopgap(2, "check", "", logs_in_with("other"))
        assert re.search("password authentication failed.*`user` and `password`", output)

    def test_a_client_of_the_unix_socket_is_led_to_tcp(self, stopgap):
        settings = postgres() | {"processes": [{"command": ["psql", "-U", "admin", "postgres"]}]}
        assert "use TCP with `env: [PGHOST=localhost]`" in stopgap(2, "check", "", settings)

    @pytest.mark.nightly
    def test_a_client_reaches_the_server(self, stopgap):
        query = "psql -h localhost -U admin -d postgres -Atc 'TABLE pg_roles' | grep app_"
        stopgap(0, "check", "leaks_role", postgres() | {"verify": {"command": query}})

    @pytest.mark.nightly
    def test_a_copy_of_the_recipe_finds_a_leaked_role(self, stopgap, directory):
        recipe = shutil.copytree(TREE / "try/sandbox/recipes/postgres", directory / "recipe")
        assert "Extra external entry roles.app_" in stopgap(1, "try", "leaks_role", {
            "dependency": f"exec sh {recipe}/serve.sh 5432 admin",
            "dependency-dump": f"exec sh {recipe}/dump.sh", "hosts": ["db.example.com"]})

    def test_a_missing_server_names_its_package(self, try_program, directory):
        hide = 'mount -t tmpfs none /usr/lib/postgresql && exec "$0" try --example migration'
        namespaces = ["--mount"] if os.getuid() == 0 else ["--mount", "--map-root-user"]
        output = Program("unshare", directory, **shared_sandboxes.unshared()).run(
            2, *namespaces, "sh", "-c", hide, try_program)
        assert "Install the package postgresql" in output

    def test_a_server_that_does_not_start_is_an_error(self, stopgap):
        output = stopgap(2, "check", "leaks_role", postgres(
            setup="ALTER SYSTEM SET shared_preload_libraries = absent"))
        assert re.search(r'(?s)PostgreSQL exited with code 1:.*"absent"', output)

    @pytest.mark.nightly(stage="try")
    def test_a_server_that_dies_in_a_recovery_is_no_bug(self, stopgap):
        output = stopgap(3, "try", "kills_server", postgres())
        assert "PostgreSQL exited with code" in output
        assert "BUG" not in output

    @pytest.mark.nightly
    @pytest.mark.parametrize(("controller", "remedy"), [
        ("requires_tls", "sslmode=disable"), ("skips_grant", "its setting `databases`")])
    def test_a_refused_login_has_a_remedy(self, stopgap, controller, remedy):
        assert remedy in stopgap(3, "check", controller, postgres())


class TestRestApi:
    @pytest.mark.parametrize("host", ["api.example.com", "localhost"])
    def test_a_repeated_post_is_an_extra_entry(self, stopgap, host):
        api = REST_API | {"generated": {"id": "$number"}, "confirmed": ["POST /users"]}
        settings = {"rest-api": api, "hosts": [host],
                    "env": [f"API={host}:8000"], "faults": ["crash", "lost-response"]}
        output = stopgap(1, "try", "adds_user", settings)
        assert 'Extra external entry "ann" of app/api./users\n' in output
        assert f"POST Host {host} /users" in output
        assert "wrote to the application (1)" in output
        assert "application: imitated" in stopgap(0, "try", "adds_user", settings, "fixed")

    def test_a_repeated_post_is_unconfirmed_without_the_setting(self, stopgap):
        output = stopgap(3, "try", "adds_user",
                         {"rest-api": REST_API, "hosts": ["api.example.com"]})
        assert "BUG" not in output
        assert re.search(r"(?s)UNCONFIRMED 1.*identical POST /users twice. What does the real API"
                         r".*`confirmed:\s+\[POST\s+/users]`.*verdict: inconclusive", output)

    @pytest.mark.nightly(stage="try")
    def test_a_new_error_is_a_guess_but_an_injected_one_is_not(self, stopgap):
        settings = {"rest-api": REST_API | {"keys": ["name"]}, "hosts": ["api.example.com"]}
        assert "answered POST /users with 409" in stopgap(3, "try", "adds_user", settings)
        assert "BUG 1  Missing external entry" in stopgap(
            1, "try", "adds_user", settings | {"faults": ["lost-request"]}, "careless")

    @pytest.mark.nightly(stage="try")
    def test_the_stub_script_answers_instead(self, stopgap):
        script = TREE / "try/sandbox/recipes/rest/stub.py"
        settings = {"app-stub": f"{table.PYTHON} {script} 8000", "hosts": ["api.example.com"]}
        settings["faults"] = ["lost-response"]
        assert "Ready is not set" in stopgap(1, "try", "adds_user", settings)
        stopgap(0, "try", "adds_user", settings, "fixed")

    def test_a_write_with_a_fixed_answer_is_named_as_unchecked(self, stopgap):
        api = REST_API | {"answers": {"/**": {"status": "ok"}}}
        assert "only `at-most-once` finds its repetition" in stopgap(
            0, "check", "adds_user", {"rest-api": api, "hosts": ["api.example.com"]})

    def test_check_lists_the_calls_without_an_answer(self, stopgap):
        assert "could not answer GET /health: " in stopgap(
            3, "check", "adds_user", {"rest-api": {"port": 8000}, "hosts": ["api.example.com"]})

    def test_check_names_a_path_that_may_be_no_list(self, stopgap):
        assert "takes /status for a list" in stopgap(
            3, "check", "reads_status", {"rest-api": REST_API, "hosts": ["api.example.com"]})

    def test_https_has_a_certificate_of_the_cluster(self, stopgap):
        script = ("curl -fsS --cacert /var/run/secrets/kubernetes.io/serviceaccount/ca.crt "
                  f"-d name=ann https://api.example.com/users && exec {PROGRAM} gives_advice")
        stopgap(0, "check", "", {"processes": [{"command": ["sh", "-c", script]}], "rest-api": {},
                                 "hosts": ["api.example.com"],
                                 "expect": ["external.contains('ann')"]})


class TestAdvice:
    def test_a_secret_host_is_named_by_its_key(self, stopgap, directory):
        (directory / "secret.yaml").write_text("""
            {apiVersion: v1, kind: Secret, metadata: {name: server, namespace: shop},
             stringData: {address: canary.example.com, password: postgres}}""")
        output = stopgap(3, "check", "reads_address",
                         {"apply": ["objects/app.yaml", f"{directory}/secret.yaml"]})
        assert ("port 5432 of HOST (PostgreSQL); HOST is named in the key address of "
                "Secret shop/server") in output
        assert "needs `postgres: {}` and `hosts: [HOST]`" in output
        assert "canary" not in output

    @pytest.mark.parametrize(("address", "settings"), [
        ("api.example.com:81", "`rest-api: {port: 81}` and `hosts: [api.example.com]`"),
        ("127.0.0.1:81", "`rest-api: {port: 81}` and `hosts: [localhost]`"),
        ("web.shop", "`rest-api: {port: 3000}`")])
    def test_an_http_call_leads_to_the_rest_api(self, stopgap, address, settings):
        assert f"needs {settings}\n" in stopgap(3, "check", "adds_user", {
            "env": [f"API={address}"], "apply": ["objects/app.yaml", "objects/service.yaml"]})

    def test_a_url_gives_the_port_at_which_the_controller_also_listens(self, stopgap):
        settings = {"env": ["URL=http://api.example.com:8081/v1"]}
        assert "needs `rest-api: {port: 8081}` and `hosts: [api.example.com]`" in stopgap(
            2, "check", "listens_and_calls", settings)

    def test_a_port_that_the_rest_api_has_is_named(self, stopgap):
        settings = {"rest-api": {"port": 8081}, "hosts": ["api.example.com"]}
        assert "cannot listen at port 8081, which `rest-api` has" in stopgap(
            2, "check", "listens_and_calls", settings)

    def test_the_variable_with_a_host_is_named(self, stopgap):
        assert "is named in the variable API" in stopgap(
            3, "check", "adds_user", {"env": ["API=api.example.com:81"]})

    def test_an_error_only_warns_if_it_stops(self, stopgap):
        output = stopgap(0, "try", "gives_advice", {})
        assert "warning: 1 stopped error" in output and "missing TLS" not in output
        assert "keeps logging" in stopgap(3, "check", "gives_advice", {}, "forever")

    @pytest.mark.parametrize("command", ["check", "try"])
    def test_only_check_prints_a_long_error_shortened_and_once(self, stopgap, command):
        line = '{"level":"error","msg":"%s","context":"' + "x" * 200 + '","error":"no quota"}'
        script = (f"while sleep 20; do printf '{line}\\n' one two; done &"
                  f" exec {PROGRAM} gives_advice")
        output = stopgap(3, command, "", {"processes": [{"command": ["sh", "-c", script]}]})
        assert (output.count("no quota"), "xxx" in output) == (command == "check", False), output

    def test_an_error_counts_if_a_call_may_have_failed(self, stopgap):
        settings = {"rest-api": REST_API, "hosts": ["api.example.com"]}
        assert "PATCH /users/ann got the status 404" in stopgap(
            3, "check", "gives_advice", settings, "updates")
        assert "has repeatedly logged" in stopgap(
            3, "check", "gives_advice", {"dependency": f"exec {PROGRAM} server"})

    def test_a_step_finds_a_kind_whose_singular_name_differs(self, stopgap, directory):
        crd = (CASES / "objects/crd.yaml").read_text().replace("singular: app", "singular: other")
        (directory / "crd.yaml").write_text(crd)
        stopgap(0, "check", "gives_advice",
                {"crds": [f"{directory}/crd.yaml"], "steps": [{"delete": "App/shop/main"}]})
