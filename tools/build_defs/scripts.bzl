"""Rules for the tests that are Python scripts."""

# The tag of the tests that need more than `tools/install` without arguments, such as Go or a
# browser. tools/test does that set-up, and .bazelrc keeps plain Bazel from running them.
NEEDS_SETUP = "needs_setup"

# The files from which `tools/install sandbox` builds the sandbox and its examples.
SANDBOX_SOURCES = [
    "//examples/controllers:sources",
    "//tools:test_support",
    "//try/sandbox:sources",
]

def sandbox_test(name, programs, data = [], script = None, cached = True, **kwargs):
    """Declares a test that needs the Go programs or the real API server.

    tools/test builds the Go programs outside Bazel, which therefore depends on their sources.

    Args:
      name: The test's name.
      programs: Binaries, whose paths are the script's arguments unless `args` is given.
      data: Every other file of the tree that the script reads, apart from SANDBOX_SOURCES.
      script: The default is NAME.py.
      cached: False if the script reads files that cannot be listed in `data`.
      **kwargs: Other attributes of sh_test.
    """
    kwargs.setdefault("args", ["$(location %s)" % program for program in programs])
    native.sh_test(
        name = name,
        size = "medium",  # Bazel reserves memory by size.
        timeout = "eternal",
        srcs = [script or name + ".py"],
        data = programs + data + SANDBOX_SOURCES,
        tags = [NEEDS_SETUP] + ([] if cached else ["external"]),
        **kwargs
    )
