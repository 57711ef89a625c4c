"""Checks campaigns with real containers, as docs/try/applications.md describes them."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import textwrap

import pytest

from support import TREE, shared_sandboxes, try_setup
from support.programs import running, wait_until
from support.try_setup import NOBODY, give

pytestmark = [pytest.mark.usefixtures("shared_sandbox"), pytest.mark.installs("redis")]

STANDALONE = TREE / "tests/controllers/standalone"
LOSS = "the cluster fails `verify`: 100 acknowledged keys are lost"
# No write passes this focus, so only the commands to the Pods are crash points.
ONLY_COMMANDS = ["--faults=crash", "--focus=false"]
ONLY_NODES = "--faults=no-all,lost-node"
# A container's script, which runs a command if it finds the lock of an earlier instance.
LOCK = "[ ! -e /data/lock ] || { echo locked; %s; }; : >/data/lock; exec sleep infinity"
needs_root = pytest.mark.skipif(os.getuid() != 0, reason="needs files of another user")


def processes_with(word):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if word.encode() in path.read_bytes():
                found.append(path)
        except OSError:  # It has exited.
            pass
    return found


class Project:
    """A directory with the images and the project file of a campaign."""

    def __init__(self, program, directory):
        self.program, self.directory, self.environment = program, directory, dict(os.environ)

    def stopgap(self, code, *arguments, **user):
        if arguments[0] in ("try", "check"):
            arguments += ("--verbose",)
        run = subprocess.run([self.program, *arguments], cwd=self.directory, text=True, check=False,
                             capture_output=True, env=self.environment, **user)
        assert run.returncode == code, run.stdout + run.stderr
        return run.stderr if code == 2 else run.stdout

    def prepare_redis(self):
        """Writes redis.yaml and redis-fixed.yaml, and copies the files that they name."""
        operator = shutil.copy(TREE / ".stopgap/example-controllers", self.directory / "operator")
        subprocess.run([TREE / "examples/redis/prepare", self.directory, operator], check=True)
        shutil.copy(TREE / "examples/redis/cache.yaml", self.directory)
        self.edit("redis.yaml", re.escape(f"{TREE}/examples/redis/"), "")

    def give_to_nobody(self):
        self.program, self.environment = try_setup.install_for_nobody(self.program, self.directory)

    def edit(self, name, pattern, replacement):
        file = self.directory / name
        text, count = re.subn(pattern, replacement, file.read_text())
        assert count > 0
        file.write_text(text)

    def leader(self, *bug, **settings):
        """Returns the flag for a project of leader.py."""
        subprocess.run([TREE / "tools/make_image", self.directory / "image", "sh", "sleep"],
                       check=True)
        command = ["/usr/bin/python3", "-S", str(STANDALONE / "leader.py"), *bug]
        return try_setup.write_config(self.directory, {
            "processes": [{"command": command}], "images": {"shell": {"directory": "image"}},
            "expect": ["objects.exists(o, o.kind == 'Pod' && o.metadata.labels.role == 'leader')"],
            "faults": ["evicted-pod"], "horizon": "25s", **settings})

    def mover(self, *bug):
        """Returns the flag for a project of mover.py. Needs prepare_redis."""
        command = ["/usr/bin/python3", "-S", str(STANDALONE / "mover.py"), *bug]
        write = "redis-cli -h db set inbox text && : >$CLIENT_DIR/written"
        verify = '[ ! -e $CLIENT_DIR/written ] || [ "$(redis-cli -h db get outbox)" = text ]'
        return try_setup.write_config(self.directory, {
            "processes": [{"command": command}], "images": {"redis": {"directory": "image"}},
            "steps": [{"run": {"image": "redis", "command": write}}], "horizon": "20s",
            "verify": {"image": "redis", "command": verify},
            "expect": ["objects.exists(o, o.kind == 'Pod')"]})

    def with_pod(self, script, container=None, key="containers", **settings):
        """Like leader, with one more Pod that runs a script and has a volume at /data.

        That container is the last of the list `key`. The Pod's first main container only sleeps.
        """
        main = {"name": "main", "image": "shell", "command": ["sh", "-c", script],
                "volumeMounts": [{"name": "data", "mountPath": "/data"}], **(container or {})}
        idle = {"name": "idle", "image": "shell", "command": ["sleep", "infinity"]}
        spec = {"containers": [idle], "volumes": [{"name": "data", "emptyDir": {}}]}
        spec.setdefault(key, []).append(main)
        (self.directory / "pod.yaml").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec}))
        return self.leader(apply=["pod.yaml"], **settings)


@pytest.fixture
def project(try_program, directory):
    return Project(try_program, directory)


@pytest.mark.nightly(stage="pods")
def test_the_example_loses_its_keys_and_the_fixed_one_does_not(project):
    project.prepare_redis()
    project.give_to_nobody()
    output = project.stopgap(1, "try", "--config=redis.yaml", "--html=report.html", *ONLY_COMMANDS,
                             **NOBODY)
    page = (TREE / "docs/try/applications.md").read_text().partition("\n## Real containers")[2]
    for line in re.findall(r"^ +((?:BUG|actual|faults) .*)", page, re.MULTILINE):
        assert line in output
    assert "`verify` passes at each convergence point of the reference run" in output
    assert "[pod/cache-v2-1/redis]" not in (project.directory / "report.html").read_text()
    schedule = "schedules/latest/1.schedule"
    assert re.search(r'digest: "sha256:', (project.directory / schedule).read_text())
    replayed = project.stopgap(1, "replay", schedule, "--config=redis.yaml", "--all", **NOBODY)
    assert "reproduced exactly" in replayed
    assert "[pod/cache-v2-1/redis]" in replayed
    project.edit(schedule, r' *command: "--with-bug"\n', "")
    project.stopgap(0, "replay", schedule, "--trust", **NOBODY)


@pytest.mark.nightly(stage="pods")
def test_the_fixed_example_fails_over_from_a_lost_node(project):
    project.prepare_redis()
    project.edit("redis-fixed.yaml", r"  - patch: .*\n", "")
    output = project.stopgap(0, "try", "--config=redis-fixed.yaml", ONLY_NODES, "--max-runs=1")
    assert "lost-node (1)" in output


@pytest.mark.parametrize(("flags", "receiver"), [
    (["--direct"], "Pod"), pytest.param([], "Service", marks=pytest.mark.nightly(stage="pods"))])
def test_a_command_to_a_container_is_lost(project, flags, receiver):
    project.prepare_redis()
    only_calls = "--faults=rejected-write"
    project.stopgap(0, "try", project.mover(*flags), only_calls)
    output = project.stopgap(1, "try", project.mover("--ignores-errors", *flags), only_calls)
    assert f'the call "send SET outbox to {receiver} default/db" fails' in output
    assert "reproduced exactly" in project.stopgap(1, "replay", "schedules/latest/1.schedule")


@pytest.mark.nightly(stage="pods")
def test_a_poll_is_a_crash_point(project):
    project.prepare_redis()
    project.stopgap(0, "try", project.mover(), *ONLY_COMMANDS)
    output = project.stopgap(1, "try", project.mover("--with-bug"), *ONLY_COMMANDS)
    assert 'the controller crashes after "send GETDEL' in output
    assert "GETDEL" in (project.directory / "schedules/latest/1.schedule").read_text()
    replay = project.stopgap(1, "replay", "schedules/latest/1.schedule")
    assert re.search(r"(?m)^ +\d+ .*send GETDEL", replay)
    assert "reproduced exactly" in replay


@needs_root
def test_without_root_the_files_of_an_image_must_be_the_users(project):
    project.prepare_redis()
    project.give_to_nobody()
    give(project.directory / "image", {})
    assert "the image's files must belong to your user and your group" in project.stopgap(
        2, "check", "--config=redis.yaml", **NOBODY)


@needs_root
def test_one_directory_of_another_user_is_named(project):
    config = project.leader()
    (project.directory / "image/data").mkdir()
    give(project.directory / "image/data", NOBODY)
    assert "image/data belongs to 65534:65534" in project.stopgap(2, "check", config)


@pytest.mark.installs("full-test")
def test_make_image_copies_the_loader_of_a_program_without_libraries(directory):
    subprocess.run([TREE / "tools/make_image", directory, TREE / ".stopgap/kubectl/bin/kubectl"],
                   check=True)
    assert (directory / "lib64/ld-linux-x86-64.so.2").is_file()


def test_make_image_moves_a_library_to_where_the_loader_finds_it(project):
    libraries = subprocess.check_output(["ldd", "/bin/sh"], text=True)
    shutil.copy(re.search(r"/\S*/libc\.so\.6", libraries)[0], project.directory)
    subprocess.run([TREE / "tools/make_image", project.directory / "image", "sh"], check=True,
                   env={**os.environ, "LD_LIBRARY_PATH": str(project.directory)})
    assert (project.directory / "image/usr/lib/libc.so.6").exists()


def test_make_image_names_a_missing_library(project):
    program = pathlib.Path(shutil.copy("/bin/bash", project.directory))
    program.write_bytes(program.read_bytes().replace(b"libtinfo.so", b"libnone1.so"))
    run = subprocess.run([TREE / "tools/make_image", project.directory / "image", program],
                         check=False, capture_output=True, text=True)
    assert run.returncode == 2
    assert "libnone1.so" in run.stderr


def test_the_page_quotes_the_example():
    page = (TREE / "docs/try/applications.md").read_text().partition("\n## Real containers")[2]
    quoted = textwrap.dedent(re.search(r"^ +steps:\n(.+\n)+", page, re.MULTILINE)[0])
    assert quoted in (TREE / "examples/redis/stopgap.yaml").read_text()


def test_another_leader_is_no_bug(project):
    output = project.stopgap(0, "try", project.leader())
    assert "a check of the application's data: `verify` is not set" in output
    assert "the programs of exporter: not among `images`" in output
    assert "runAsNonRoot" in output
    assert "files that change within a second" in output


def test_a_failover_does_not_excuse_its_own_damage(project):
    assert "too few ready Pods" in project.stopgap(1, "try", project.leader("forgets"))
    assert re.search(
        "Secret default/db data.password is replaced needlessly",
        project.stopgap(1, "try", project.leader("rotates")))
    assert "metadata.labels.role" in project.stopgap(1, "try", project.leader("unlabelled"))


def test_check_lists_the_images_and_needs_verify_to_pass(project):
    config = project.leader(verify={"command": "echo empty; false"})
    output = project.stopgap(3, "check", config)
    assert "image: shell runs" in output
    assert "image: exporter is simulated" in output
    assert "verify: passes at 0 of 1 convergence point" in output
    assert "`verify` fails before the first step: empty" in output


@pytest.mark.nightly(stage="pods")
def test_a_crash_loop_after_a_fault_has_its_output_in_the_replay(project):
    project.stopgap(0, "try", project.with_pod(LOCK % "true", faults=["killed-container"]))
    output = project.stopgap(
        1, "try", project.with_pod(LOCK % "exit 1", faults=["killed-container"]))
    assert "BUG 1  Pod default/app is in a crash loop" in output
    assert "locked" not in output
    replay = project.stopgap(1, "replay", "schedules/latest/1.schedule")
    assert re.search(r"this\s+output:\s+locked", replay)


def test_a_sidecar_is_killed_too(project):
    config = project.with_pod(LOCK % "exit 1", {"name": "side", "restartPolicy": "Always"},
                              "initContainers", faults=["killed-container"])
    output = project.stopgap(1, "try", config)
    assert "container side of Pod default/app is killed" in output
    schedule = "schedules/latest/1.schedule"
    replay = project.stopgap(1, "replay", schedule)
    assert "kill container side of Pod default/app" in replay
    assert "reproduced exactly" in replay
    project.edit(schedule, 'container: "side"', "")
    assert "expected the container" in project.stopgap(2, "replay", schedule)


def test_a_failed_client_names_a_pod_that_is_not_ready(project):
    fails = {"command": "false"}
    config = project.with_pod("sleep infinity", {"readinessProbe": {"tcpSocket": {"port": 1}}},
                              verify=fails, steps=[{"run": fails}])
    output = project.stopgap(3, "check", config)
    for problem in ("`verify` fails", "workload step 1"):
        assert re.search(f"problem: {problem}.*Pod/default/app is not ready.*probe", output)


def test_a_misspelled_image_is_no_pass(project):
    config = project.leader(images={"shel": {"directory": "image"}},
                            verify={"image": "shel", "command": "true"})
    assert (
        "no container runs: `images` has shel, and the Pods name exporter, shell"
        in project.stopgap(3, "check", config))


def test_a_missing_image_is_an_input_error(project):
    config = project.leader(images={"shell": {"archive": "none.tar"}})
    assert re.search(r"stopgap.yaml:\d+.*none.tar", project.stopgap(2, "check", config))


def test_a_container_inherits_no_descriptor(project):
    project.environment = shared_sandboxes.unshared()
    with tempfile.TemporaryFile() as file, open(os.dup2(file.fileno(), 99)):
        config = project.leader(verify={"image": "shell", "command": "[ ! -e /proc/self/fd/99 ]"})
        project.stopgap(0, "check", config, pass_fds=[99])


@pytest.mark.nightly(stage="pods")
def test_no_container_survives_sigkill(project):
    mark = f"{os.getpid()}000"
    config = project.leader(verify={"image": "shell", "command": f"while :; do :; done # {mark}"})
    with running([project.program, "check", config], cwd=project.directory,
                 env=shared_sandboxes.unshared(),
                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        wait_until(lambda: processes_with(f"# {mark}"), timeout_s=120)
        process.send_signal(signal.SIGKILL)
    wait_until(lambda: not processes_with(f"# {mark}"), timeout_s=120)


@pytest.mark.xdist_group("redis")
@pytest.mark.nightly(stage="pods")
class TestWholeExample:
    @pytest.fixture(autouse=True)
    def set_up(self, project):
        """These tests compare the reports of new sandboxes."""
        project.environment = shared_sandboxes.unshared()

    def test_the_whole_example_always_gives_the_same_report(self, project):
        project.prepare_redis()
        project.give_to_nobody()
        outputs = set()
        for number in range(10):
            shutil.rmtree(project.directory / "schedules", ignore_errors=True)
            workers = f"--parallel={1 + number % 3}"  # Three on two cores are also a load.
            user = NOBODY if number % 2 else {}
            give(project.directory, user)
            outputs.add(project.stopgap(1, "try", "--config=redis.yaml", workers, **user))
        assert [LOSS in output for output in outputs] == [True], outputs

    def test_a_lost_node_always_gives_the_same_report(self, project):
        project.prepare_redis()
        outputs = set()
        for _ in range(10):
            shutil.rmtree(project.directory / "schedules", ignore_errors=True)
            outputs.add(project.stopgap(0, "try", "--config=redis-fixed.yaml", ONLY_NODES))
        assert len(outputs) == 1, outputs

    def test_the_fixed_example_survives_all_faults(self, project):
        project.prepare_redis()
        project.edit("redis-fixed.yaml", r"faults: .*\n", "")
        project.stopgap(0, "try", "--config=redis-fixed.yaml")


@pytest.mark.nightly(stage="images")
@pytest.mark.usefixtures("network")
@pytest.mark.parametrize("image", ("redis:8", "redis:8-alpine"))
def test_published_images(project, image):
    project.environment = shared_sandboxes.unshared()
    project.prepare_redis()
    project.edit("redis.yaml", r"redis: \{.*\}", f"redis: {{pull: '{image}'}}")
    assert LOSS in project.stopgap(1, "try", "--config=redis.yaml", *ONLY_COMMANDS)
