#!/usr/bin/env python3
"""Checks that a real API server accepts the simulator's objects unchanged.

    objects_test.py STORED_OBJECTS SCENARIOS

STORED_OBJECTS prints one object of each shape that the clusters of the scenarios hold. The API
server that `./stopgap try` starts gets them, reads them strictly, and has to give them back
unchanged.
"""

import os
import subprocess
import sys
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(TREE, "tools"))
import cases  # noqa: E402

KINDS = {"ConfigMap", "Job", "Lease", "LimitRange", "Pod", "PriorityClass", "RuntimeClass",
         "ServiceAccount"}


def take(objects):
    """Returns the exit code and output of the program that submits the objects."""
    taken = subprocess.run([os.path.join(TREE, "tools/go"), "run", "./cmd/roundtrip"],
                           input=objects,
                           cwd=os.path.join(TREE, "live/sandbox"), stdout=subprocess.PIPE,
                           text=True, check=False)
    return taken.returncode, taken.stdout


class ObjectsTest(unittest.TestCase):
    """Submits simulated objects to a real API server."""

    def test_objects_are_accepted_unchanged(self):
        stored = subprocess.run(sys.argv[1:3], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertEqual({kind for kind in KINDS if f'"kind":"{kind}"' in stored}, KINDS)
        code, said = take(stored)
        self.assertEqual(code, 0, said)

    def test_an_unknown_field_and_another_form_of_time_are_noticed(self):
        """Regression test: the simulator used to produce both errors."""
        lease = '{"kind":"Lease","metadata":{"name":"a","namespace":"a"},"spec":{%s}}\n'
        code, said = take(lease % '"renewTime":"2026-01-01T00:00:00Z"' + lease % '"until":"now"' +
                          lease % '"renewTime":"2026-01-01T00:00:00.000000Z"')
        self.assertEqual(code, 1, said)
        self.assertIn("3 objects, 2 of them not taken", said)


if __name__ == "__main__":
    cases.main()
