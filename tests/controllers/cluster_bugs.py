"""Controllers whose result depends on the work of Kubernetes' own controllers."""

import os

from common import FIXED, back_up_once, case, job_spec, owned_by
from kube import ensure, get, set_status


@case()
def cron_suspended(app):
    """Creates a CronJob with $SCHEDULE. Unless FIXED, a second attempt creates it suspended."""
    is_retry = bool(get("ConfigMap", "settings"))
    ensure("ConfigMap", "settings")
    spec = {"schedule": os.environ["SCHEDULE"], "suspend": is_retry and not FIXED,
            "jobTemplate": {"spec": job_spec()}}
    ensure("CronJob", "backup", owned_by(app), spec=spec)
    set_status(app, phase="Ready")


@case("Job")
def success_policy(app):
    """Makes a backup once a Job is complete. The Job's policy needs only one of two Pods."""
    spec = {**job_spec(), "completionMode": "Indexed", "completions": 2, "parallelism": 1,
            "successPolicy": {"rules": [{"succeededCount": 1}]}}
    if ensure("Job", "vote", owned_by(app), spec=spec)["status"].get("completionTime"):
        back_up_once(app)
