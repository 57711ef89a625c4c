"""Runs one of the test controllers.

    controller.py NAME [faulty|fixed]
"""

import sys

import application_bugs  # noqa: F401
import availability_bugs  # noqa: F401
import busy_bugs  # noqa: F401
import cleanup_bugs  # noqa: F401
import cluster_bugs  # noqa: F401
import combined_bugs  # noqa: F401
import common
import correct  # noqa: F401
import dispatching  # noqa: F401
import edit_bugs  # noqa: F401
import error_bugs  # noqa: F401
import expiry_bugs  # noqa: F401
import failure_bugs  # noqa: F401
import history_bugs  # noqa: F401
import kube
import node_bugs  # noqa: F401
import phase_bugs  # noqa: F401
import pod_bugs  # noqa: F401
import reported_bugs  # noqa: F401
import restart_bugs  # noqa: F401
import silent_bugs  # noqa: F401
import timer_bugs  # noqa: F401
import update_bugs  # noqa: F401

reconcile, kinds, first_delay, start = common.CASES[sys.argv[1]]
if start:
    start()
kube.run(reconcile, kinds, first_delay)
