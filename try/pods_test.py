#!/usr/bin/env python3
"""Checks campaigns with real containers, as docs/try/pods.md describes them.

    pods_test.py STOPGAP TRACER [--nightly | --pull]

--nightly runs the whole Redis example ten times, every second time without root, and its fixed form
with all faults. --pull runs it on published images, and needs the network.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
import unittest.mock

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import try_setup  # noqa: E402
from try_setup import NOBODY, give  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
LOSS = "the cluster fails `verify`: 100 acknowledged keys are lost"
# No write passes this focus, so only the commands to the Pods are crash points.
ONLY_COMMANDS = ["--faults=crash", "--focus=false"]
ONLY_NODES = "--faults=no-all,lost-node"
# A container's script, which runs a command if it finds the lock of an earlier instance.
LOCK = "[ ! -e /data/lock ] || { echo locked; %s; }; : >/data/lock; exec sleep infinity"
IS_ROOT = os.getuid() == 0


def processes_with(word):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if word.encode() in path.read_bytes():
                found.append(path)
        except OSError:  # It has exited.
            pass
    return found


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


class Fixture(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program, self.environment = STOPGAP, dict(os.environ)

    def stopgap(self, code, *arguments, **user):
        if arguments[0] in ("try", "check"):
            arguments += ("--verbose",)
        run = subprocess.run([self.program, *arguments], cwd=self.directory, text=True, check=False,
                             capture_output=True, env=self.environment, **user)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return run.stderr if code == 2 else run.stdout

    def prepare_redis(self):
        """Writes redis.yaml and redis-fixed.yaml, and copies the files that they name."""
        operator = shutil.copy(TREE / ".stopgap/example-controllers", self.directory / "operator")
        subprocess.run([TREE / "examples/redis/prepare", self.directory, operator], check=True)
        shutil.copy(TREE / "examples/redis/cache.yaml", self.directory)
        self.edit("redis.yaml", re.escape(f"{TREE}/examples/redis/"), "")

    def give_to_nobody(self):
        with unittest.mock.patch.dict(os.environ, shared_sandboxes.unshared()):
            self.program, self.environment = try_setup.install_for_nobody(STOPGAP, self.directory)

    def edit(self, name, pattern, replacement):
        file = self.directory / name
        text, count = re.subn(pattern, replacement, file.read_text())
        self.assertGreater(count, 0)
        file.write_text(text)

    def leader(self, *bug, **settings):
        """Returns the flag for a project of examples/controllers/leader.py."""
        subprocess.run([TREE / "tools/make_image", self.directory / "image", "sh", "sleep"],
                       check=True)
        command = ["/usr/bin/python3", "-S", str(TREE / "examples/controllers/leader.py"), *bug]
        return try_setup.write_config(self.directory, {
            "processes": [{"command": command}], "images": {"shell": {"directory": "image"}},
            "expect": ["objects.exists(o, o.kind == 'Pod' && o.metadata.labels.role == 'leader')"],
            "faults": ["evicted-pod"], "horizon": "25s", **settings})


class PodsTest(Fixture):
    def test_the_example_loses_its_keys_and_the_fixed_one_does_not(self):
        self.prepare_redis()
        self.give_to_nobody()
        output = self.stopgap(1, "try", "--config=redis.yaml", "--html=report.html", *ONLY_COMMANDS,
                              **NOBODY)
        page = (TREE / "docs/try/pods.md").read_text()
        for line in re.findall(r"^ +((?:BUG|actual|faults) .*)", page, re.MULTILINE):
            self.assertIn(line, output)
        self.assertIn("`verify` passes at each convergence point of the reference run", output)
        self.assertIn("[pod/cache-v2-1/redis]", (self.directory / "report.html").read_text())
        schedule = "schedules/latest/1.schedule"
        self.assertRegex((self.directory / schedule).read_text(), r'digest: "sha256:')
        self.assertIn("reproduced exactly",
                      self.stopgap(1, "replay", schedule, "--config=redis.yaml", **NOBODY))
        self.edit(schedule, r' *command: "--with-bug"\n', "")
        self.stopgap(0, "replay", schedule, "--trust", **NOBODY)

    def test_the_fixed_example_fails_over_from_a_lost_node(self):
        self.prepare_redis()
        self.edit("redis-fixed.yaml", r"  - patch: .*\n", "")
        output = self.stopgap(0, "try", "--config=redis-fixed.yaml", ONLY_NODES, "--max-runs=1")
        self.assertIn("lost-node (1)", output)

    def mover(self, *bug):
        """Returns the flag for a project of examples/controllers/mover.py. Needs prepare_redis."""
        command = ["/usr/bin/python3", "-S", str(TREE / "examples/controllers/mover.py"), *bug]
        write = "redis-cli -h db set inbox text && : >$CLIENT_DIR/written"
        verify = '[ ! -e $CLIENT_DIR/written ] || [ "$(redis-cli -h db get outbox)" = text ]'
        return try_setup.write_config(self.directory, {
            "processes": [{"command": command}], "images": {"redis": {"directory": "image"}},
            "steps": [{"run": {"image": "redis", "command": write}}], "horizon": "20s",
            "verify": {"image": "redis", "command": verify},
            "expect": ["objects.exists(o, o.kind == 'Pod')"]})

    def test_a_poll_is_a_crash_point(self):
        self.prepare_redis()
        self.stopgap(0, "try", self.mover(), *ONLY_COMMANDS)
        output = self.stopgap(1, "try", self.mover("--with-bug"), *ONLY_COMMANDS)
        self.assertIn('the controller crashes after "send GETDEL', output)
        self.assertIn("GETDEL", (self.directory / "schedules/latest/1.schedule").read_text())
        replay = self.stopgap(1, "replay", "schedules/latest/1.schedule")
        self.assertRegex(replay, r"(?m)^ +\d+ .*send GETDEL")
        self.assertIn("reproduced exactly", replay)

    @unittest.skipUnless(IS_ROOT, "needs files of another user")
    def test_without_root_the_files_of_an_image_must_be_the_users(self):
        self.prepare_redis()
        self.give_to_nobody()
        give(self.directory / "image", {})
        self.assertIn("the image's files must belong to your user and your group",
                      self.stopgap(2, "check", "--config=redis.yaml", **NOBODY))

    @unittest.skipUnless(IS_ROOT, "needs files of another user")
    def test_one_directory_of_another_user_is_named(self):
        config = self.leader()
        (self.directory / "image/data").mkdir()
        give(self.directory / "image/data", NOBODY)
        self.assertIn("image/data belongs to 65534:65534", self.stopgap(2, "check", config))

    def test_make_image_moves_a_library_to_where_the_loader_finds_it(self):
        libraries = subprocess.check_output(["ldd", "/bin/sh"], text=True)
        shutil.copy(re.search(r"/\S*/libc\.so\.6", libraries)[0], self.directory)
        subprocess.run([TREE / "tools/make_image", self.directory / "image", "sh"], check=True,
                       env={**os.environ, "LD_LIBRARY_PATH": str(self.directory)})
        self.assertTrue((self.directory / "image/usr/lib/libc.so.6").exists())

    def test_make_image_names_a_missing_library(self):
        program = pathlib.Path(shutil.copy("/bin/bash", self.directory))
        program.write_bytes(program.read_bytes().replace(b"libtinfo.so", b"libnone1.so"))
        run = subprocess.run([TREE / "tools/make_image", self.directory / "image", program],
                             check=False, capture_output=True, text=True)
        self.assertEqual(run.returncode, 2)
        self.assertIn("libnone1.so", run.stderr)

    def test_the_page_quotes_the_example(self):
        page = (TREE / "docs/try/pods.md").read_text()
        quoted = textwrap.dedent(re.search(r"^ +steps:\n(.+\n)+", page, re.MULTILINE)[0])
        self.assertIn(quoted, (TREE / "examples/redis/stopgap.yaml").read_text())

    def test_another_leader_is_no_bug(self):
        output = self.stopgap(0, "try", self.leader())
        self.assertIn("a check of the application's data: `verify` is not set", output)
        self.assertIn("the programs of exporter: not among `images`", output)
        self.assertIn("runAsNonRoot", output)
        self.assertIn("files that change within a second", output)

    def test_a_failover_does_not_excuse_its_own_damage(self):
        self.assertIn("too few ready Pods", self.stopgap(1, "try", self.leader("forgets")))
        self.assertRegex(self.stopgap(1, "try", self.leader("rotates")),
                         "Secret default/db data.password is replaced needlessly")
        self.assertIn("metadata.labels.role", self.stopgap(1, "try", self.leader("unlabelled")))

    def test_check_lists_the_images_and_needs_verify_to_pass(self):
        config = self.leader(verify={"command": "echo empty; false"})
        output = self.stopgap(3, "check", config)
        self.assertIn("image: shell runs", output)
        self.assertIn("image: exporter is simulated", output)
        self.assertIn("verify: passes at 0 of 1 convergence point", output)
        self.assertIn("`verify` fails before the first step: empty", output)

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

    def test_a_crash_loop_after_a_fault_is_reported_with_its_output(self):
        self.stopgap(0, "try", self.with_pod(LOCK % "true", faults=["killed-container"]))
        output = self.stopgap(1, "try", self.with_pod(LOCK % "exit 1", faults=["killed-container"]))
        self.assertIn("BUG 1  Pod default/app is in a crash loop", output)
        self.assertRegex(output, r"this\s+output:\s+locked")

    def test_a_sidecar_is_killed_too(self):
        config = self.with_pod(LOCK % "exit 1", {"name": "side", "restartPolicy": "Always"},
                               "initContainers", faults=["killed-container"])
        output = self.stopgap(1, "try", config)
        self.assertIn("container side of Pod default/app is killed", output)
        schedule = "schedules/latest/1.schedule"
        replay = self.stopgap(1, "replay", schedule)
        self.assertIn("kill container side of Pod default/app", replay)
        self.assertIn("reproduced exactly", replay)
        self.edit(schedule, 'container: "side"', "")
        self.assertIn("expected the container", self.stopgap(2, "replay", schedule))

    def test_a_failed_client_names_a_pod_that_is_not_ready(self):
        fails = {"command": "false"}
        config = self.with_pod("sleep infinity", {"readinessProbe": {"tcpSocket": {"port": 1}}},
                               verify=fails, steps=[{"run": fails}])
        output = self.stopgap(3, "check", config)
        for problem in ("`verify` fails", "workload step 1"):
            self.assertRegex(output, f"problem: {problem}.*Pod/default/app is not ready.*probe")

    def test_a_misspelled_image_is_no_pass(self):
        config = self.leader(images={"shel": {"directory": "image"}},
                             verify={"image": "shel", "command": "true"})
        self.assertIn("no container runs: `images` has shel, and the Pods name exporter, shell",
                      self.stopgap(3, "check", config))

    def test_a_missing_image_is_an_input_error(self):
        config = self.leader(images={"shell": {"archive": "none.tar"}})
        self.assertRegex(self.stopgap(2, "check", config), r"stopgap.yaml:\d+.*none.tar")

    def test_a_container_inherits_no_descriptor(self):
        self.environment = shared_sandboxes.unshared()
        with tempfile.TemporaryFile() as file, open(os.dup2(file.fileno(), 99)):
            config = self.leader(verify={"image": "shell", "command": "[ ! -e /proc/self/fd/99 ]"})
            self.stopgap(0, "check", config, pass_fds=[99])

    def test_no_container_survives_sigkill(self):
        mark = f"{os.getpid()}000"
        config = self.leader(verify={"image": "shell", "command": f"while :; do :; done # {mark}"})
        with subprocess.Popen([STOPGAP, "check", config], cwd=self.directory,
                              env=shared_sandboxes.unshared(),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            wait_until(lambda: processes_with(f"# {mark}"))
            process.send_signal(signal.SIGKILL)
        wait_until(lambda: not processes_with(f"# {mark}"))


class NightlyTest(Fixture):
    def test_the_whole_example_always_gives_the_same_report(self):
        self.prepare_redis()
        self.give_to_nobody()
        outputs = set()
        for number in range(10):
            shutil.rmtree(self.directory / "schedules", ignore_errors=True)
            workers = f"--parallel={1 + number % 3}"  # Three on two cores are also a load.
            user = NOBODY if number % 2 else {}
            give(self.directory, user)
            outputs.add(self.stopgap(1, "try", "--config=redis.yaml", workers, **user))
        self.assertEqual([LOSS in output for output in outputs], [True], outputs)

    def test_a_lost_node_always_gives_the_same_report(self):
        self.prepare_redis()
        outputs = set()
        for _ in range(10):
            shutil.rmtree(self.directory / "schedules", ignore_errors=True)
            outputs.add(self.stopgap(0, "try", "--config=redis-fixed.yaml", ONLY_NODES))
        self.assertEqual(len(outputs), 1, outputs)

    def test_the_fixed_example_survives_all_faults(self):
        self.prepare_redis()
        self.edit("redis-fixed.yaml", r"faults: .*\n", "")
        self.stopgap(0, "try", "--config=redis-fixed.yaml")


class PullTest(Fixture):
    def test_published_images(self):
        self.prepare_redis()
        for image in ("redis:8", "redis:8-alpine"):
            with self.subTest(image):
                self.edit("redis.yaml", r"redis: \{.*\}", f"redis: {{pull: '{image}'}}")
                self.assertIn(LOSS, self.stopgap(1, "try", "--config=redis.yaml", *ONLY_COMMANDS))


def load_tests(loader, *_):
    selected = {"": PodsTest, "--nightly": NightlyTest, "--pull": PullTest}["".join(sys.argv[1:])]
    return loader.loadTestsFromTestCase(selected)


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    if not sys.argv[1:]:  # The nightly tests compare the reports of new sandboxes.
        shared_sandboxes.start()
    cases.main()
