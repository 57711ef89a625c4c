"""Controllers that a lost node holds up."""

import _socket
from typing import Any

from common import FIXED, case, is_ready
from failure_bugs import are_ready, report, run_members


@case("Pod")
def calls_lost_pod(app: dict[str, Any]) -> float | None:
    """Calls each Running Pod, even that of a lost node, and stops at the first error."""
    pods = run_members(app, "Deployment")
    for pod in pods:
        if not (is_ready(pod) if FIXED else pod["status"]["phase"] == "Running"):
            continue
        connection = _socket.socket()
        connection.settimeout(5)
        has_failed = connection.connect_ex((pod["status"]["podIP"], 3000))
        connection.close()
        if has_failed:
            report(app, False)
            return 60
    report(app, are_ready(pods))
    return None
