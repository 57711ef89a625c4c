"""Runs the programs under test."""

import contextlib
import os
import re
import shlex
import subprocess
import time

from support import TREE

# Each name is a fixture with the path of that program. tools/test builds those that are used.
TARGETS = {
    "stopgap_program": "//cli:stopgap",
    "gate_program": "//gate/cli:stopgap-gate",
    "debug_gate": "//gate/cli:stopgap-gate-debug",
    "try_program": "//try/cli:stopgap-try",
    "live_program": "//cli/live:stopgap-live",
    "catalogues": "//reports/tables:catalogues",
    "tracer": "//try/tracer:tracer",
    "fake_sandbox": "//try/testing:fake_sandbox",
    "static_stopgap": "//cli:stopgap_anywhere",
    "static_gate": "//gate/cli:stopgap-gate_anywhere",
    "static_try": "//try/cli:stopgap-try_anywhere",
    "static_tracer": "//try/tracer:tracer_anywhere",
    "stored_objects": "//tests/gate:stored_objects",
    "create_objects": "//tests/gate:create_objects",
    "collect_garbage": "//sim/apiserver/recording:collect_garbage",
    "ptah_manager": "//operator/manager:ptah-manager",
    "exchanged_manager": "//operator/manager:ptah-manager-exchanged",
    "ptah_runner": "//operator/runner:ptah-runner",
    "schedule_generator": "//operator/conformance:schedules",
}


def comparable(text):
    """Masks the line numbers of C++ sources, so that a page's quotation survives an edit."""
    return re.sub(r"\.cc:\d+", ".cc:LINE", text)


class Program:
    """A program of Stopgap, with its working directory and additional environment variables."""

    def __init__(self, path, directory, **variables):
        self.path, self.directory, self.variables = path, directory, variables

    def call(self, *arguments, root=TREE, **variables):
        """Runs the program on the checkout `root`, and returns the CompletedProcess."""
        environment = {**os.environ, "STOPGAP_ROOT": root, **self.variables, **variables}
        return subprocess.run([self.path, *arguments], cwd=self.directory, env=environment,
                              text=True, check=False, capture_output=True)

    def run(self, code, *arguments):
        """Checks the exit code, and returns the standard output and the standard error."""
        done = self.call(*arguments)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def report(self, code, command, root=TREE):
        """Checks the exit code of a command line, and returns its standard output.

        Invalid input (code 2) gives no report, so this then returns the standard error.
        """
        done = self.call(*shlex.split(command), root=root)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stderr if code == 2 else done.stdout

    def assert_as_in_readme(self, code, command):
        """Like report, and expects the lines that the README shows after `$ ./stopgap COMMAND`."""
        pattern = rf"^    \$ \./stopgap {re.escape(command)}\n((?:    [^$].*\n)+)"
        block = re.search(pattern, (TREE / "README.md").read_text("utf-8"), re.MULTILINE)[1]
        output = self.report(code, command)
        lines = iter(comparable(output).splitlines())
        for quoted in (line[4:] for line in comparable(block).splitlines()
                       if line.strip() != "..."):
            assert any(line == quoted for line in lines), f"no '{quoted}' in\n{output}"
        return output


@contextlib.contextmanager
def running(command, **options):
    """Like subprocess.Popen, but a failure or a timeout kills the process instead of waiting."""
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        except BaseException:
            process.kill()
            raise


def wait_until(condition, timeout_s=60):
    deadline = time.monotonic() + timeout_s
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)
