"""The settings of `stopgap try` for each case, and the expected result.

Settings supply inputs such as the workload, a Role or external state. They must not describe the
bug. The exceptions are the correct controllers that need a rule, and the cases that test a setting.
RESULTS states what each controller achieves without faults.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Case:
    """One campaign. Patterns are regular expressions, and paths are relative to this directory."""

    name: str
    settings: tuple  # Dictionaries with the keys of stopgap.yaml.
    finding: str = ""  # Pattern for the only bug's title or differences. If empty, the case passes.
    trigger: str = ""  # Pattern for the faults that expose the bug, or did so before its fix.
    short: tuple = ()  # The kinds of fault in the full tier, unless they are crashes.
    output: str = ""  # Pattern for the printed report.
    flags: tuple = ()  # Of `stopgap try`, for the options that are no settings.
    deny_ptrace: bool = False
    replays: bool = False  # Whether to replay the finding, exactly and by its triggers.
    id: str = ""  # Of the bug. Users keep ids in their rules, so it must not change.
    has_probes: bool = False  # Whether its Pods have readiness probes in the full tier.
    is_inconclusive: bool = False  # Whether it exits with 3 instead of passing.


def rule(action="ignore", **match):
    return {"rules": [{"match": match, "action": action, "reason": "It is intended."}]}


PYTHON = "/usr/bin/python3 -SB"
CURL = "curl -sf --noproxy '*' http://127.0.0.1:18099/"
CHANGE = {"steps": [{"apply": "objects/changed.yaml"}]}
TWO_EDITS = {"steps": [{"patch": {"object": "App/shop/main", "merge": {"spec": {"image": "a"}}}},
                       *CHANGE["steps"]]}
DELETE = {"steps": [{"delete": "App/shop/main"}]}
RECREATE = {"steps": [{"delete": "App/shop/main"}, {"apply": "objects/app.yaml"}]}
ONE_POD_DOWN = 'objects.filter(o, o.kind == "Pod" && has(o.metadata.deletionTimestamp)).size() < 2'
NO_POD_FAILS = 'Pod: !has(object.status.reason)'  # The fault itself violates it.
CLAIM_DELETED = "PersistentVolumeClaim shop/data is (deleted needlessly|stuck in deletion)"
CLAIM_LEAKED = "WARNING.*Extra PersistentVolumeClaim shop/data|verdict: 1 bug"  # The bug hides it.
PRUNED = {"faults": ["default", "pruned-job"], "focus": ["Job: oldObject == null"]}
UNKNOWN = rule(check=["state", "omitted"], state=['App: object.status.phase == "Unknown"'])
EXTRA_BACKUP = ("Extra ConfigMap shop/backup-", 'crashes after "create ConfigMap shop/backup-')
UPGRADE = {"upgrade-from": f"RELEASE=old {PYTHON} controller.py upgrade-renames"}
DURING_JOB = {
    "steps": [{**CHANGE["steps"][0], "when": "Job: object.status.?active.orValue(0) > 0"}],
    "invariant": ['App: !object.?status.migrated.hasValue() || objects.exists(o, '
                  'o.kind == "Job" && '
                  "o.spec.template.spec.containers[0].image == object.status.migrated)"]}
APP = {"app-stub": f"exec {PYTHON} app.py", "apply": ["objects/service.yaml"]}
IN_POD = {"install": {"manifests": ["objects/operator.yaml"]}, "service-account": "none"}


def only(*faults):
    return {"faults": list(faults)}


def status(expression):
    return {"expect": ["App: " + expression.replace("status.", "object.status.")]}


def exists(kind, name):
    return {"expect": [f'objects.exists(o, o.kind == "{kind}" && o.metadata.name == "{name}")']}


def unlinked(result, name="main"):
    """Returns `result` for a controller that neither writes to this App nor gives it children."""
    return {**result, **rule(check=["unready"], object=[f"App shop/{name}"])}


# The evidence of each controller's success. By default, it is the phase Ready.
RESULTS = {controller: result for controllers, result in (
    # These set a Ready condition.
    ("fine-apply fine-retries fine-versioned fine-transitions fine-last-error claims-ready", {}),
    ("fails-at-once", {}),
    ("hidden-by-delete requeue-after slow-start heartbeat configmap-lock success-policy",
     status("status.backedUp")),
    ("job-twice upgrade-renames", status('status.phase == "Done"')),
    ("status-skipped lease-abandoned", status('status.phase == "Accepted"')),
    ("marks-late", status('status.phase == "Started"')),
    ("response-fails", status('status.phase == "Running"')),
    ("half-scaled", status('status.step == "Steady"')),
    ("cloud-4xx", status('status.severity == "None"')),
    ("cloud-leak", status("has(status.network)")),
    ("namespace-stuck", status("status.issued")),
    ("folder-twice", status("status.hasFolder")),
    ("reload-skipped", status("status.reloaded")),
    ("new-id", status("has(status.instanceID)")),
    ("fine-order", status("size(status.parts) == 2")),
    ("fine-expiry", status("has(status.lastSync)")),
    ("fine-heartbeat", status("has(status.lastHeartbeatTime)")),
    ("fine-choice", status("has(status.zone)")),
    ("claim-mounted claim-idle", exists("PersistentVolumeClaim", "data")),
    ("two-down", exists("Pod", "db-1")),
    ("pods-not-rolled", exists("StatefulSet", "db")),
    ("version-copied", exists("ConfigMap", "reload")),
    ("conflict-dropped", exists("ConfigMap", "settings")),
    ("own-write-cache", exists("ConfigMap", "slice")),
    ("early-sweep", unlinked(exists("ConfigMap", "policy"))),
    ("created-once", unlinked(exists("ConfigMap", "site"))),
    ("partial-group", unlinked(exists("Pod", "group-2-worker"))),
    ("folder-retried", unlinked({"expect": ['external.contains("sales")']})),
    ("joins-twice", unlinked({"expect": ['external.contains("db-0")']})),
    ("address-twice", unlinked(status('object.metadata.name != "main" || has(status.address)'),
                               name="another")),
) for controller in controllers.split()}


def cloud(ids):
    return {"dependency": f"{PYTHON} cloud.py {ids}", "dependency-dump": CURL,
            "dependency-restore": f"{CURL} -X PUT --data-binary @-"}


def campaign(controller, *options, variant="faulty"):
    return ({"processes": [{"command": [*PYTHON.split(), "controller.py", controller, variant]}],
             "crds": ["objects/crd.yaml"], "apply": ["objects/app.yaml"]},
            RESULTS.get(controller, status('status.phase == "Ready"')), *options)


def bug(name, finding, trigger, *options, controller=None, **fields):
    """Returns the cases NAME, which must fail, and NAME-fixed, which must pass."""
    controller = controller or name
    return (Case(name, campaign(controller, *options), finding, trigger, **fields),
            Case(f"{name}-fixed", campaign(controller, *options, variant="fixed"),
                 trigger=trigger, **fields))


def warning(name, output, *options):
    """Returns the cases NAME, which must pass with a warning, and NAME-fixed, without any."""
    return (Case(name, campaign(name, *options), output=f"(?s)WARNING 1.*{output}"),
            Case(f"{name}-fixed", campaign(name, *options, variant="fixed"),
                 output="(?s)^(?!.*WARNING)"))


def question(name, output, *options):
    """Returns the cases NAME, which must ask, and NAME-fixed, which must pass."""
    return (Case(name, campaign(name, *options), output=f"(?s)UNCONFIRMED 1.*{output}",
                 is_inconclusive=True),
            Case(f"{name}-fixed", campaign(name, *options, variant="fixed")))


def fine(name, *options):
    return Case(name, campaign(name, *options))


CASES = (
    # It takes several times as long as most others, so it starts first.
    Case("cronjob", ({
        "apply": ["objects/cronjob.yaml"],
        "cluster-controllers": ["-cronjob"],
        "expect": ["CronJob: has(object.status.lastSuccessfulTime)"],
        "processes": [{"command": [
            "sh", "-c", "exec ../../.stopgap/kubernetes/bin/kube-controller-manager --secure-port=0"
            ' --kubeconfig="$KUBECONFIG" --controllers=cronjob --leader-elect=false']}]},),
         short=("crash",), output="skipped periods unchecked: Job", is_inconclusive=True),
    *(Case(name, campaign("skips-snapshot", only("lost-request"), {"env": [f"SETTINGS={value}"]}),
           flags=("--max-runs=9",), is_inconclusive=not value,
           output=rf"(?s)covered: {sites} of {sites} call.*skipped periods unchecked: Secret")
      for name, value, sites in (("skips-snapshot", "", 1), ("skips-beside-settings", "yes", 2))),
    # The tick lies within the reference run, but after the end of a run with an early step.
    *bug("cron-suspended", "CronJob shop/backup.*suspend", "crashes", CHANGE,
         {"env": ["SCHEDULE=25 * * * *"], "faults": ["crash", "early-step"]}),
    Case("cron-forever", campaign(
        "cron-suspended", {"env": ["SCHEDULE=*/5 * * * *"], "faults": ["crash"]},
        {"expect": ["CronJob: has(object.status.lastSuccessfulTime)"]}, variant="fixed")),
    *bug("real-manager", *EXTRA_BACKUP,
         {"cluster-controllers": ["real"], "expect": ["Job: object.status.succeeded == 1"],
          "faults": ["crash"], "focus": ["ConfigMap: true"], "horizon": "1m"},
         controller="success-policy", output="(?s)^(?!.*(not imitated|not deterministic))"),
    Case("not-imitated", campaign("success-policy", only("downtime"), variant="fixed"),
         output=r"not imitated: .*Job spec.successPolicy; set `cluster-controllers: \[real]`"),
    *bug("password-emptied", "Secret shop/login.*password", 'crashes after "create Secret'),
    *bug("job-twice", "Job shop/step", "App are delayed|stale state",
         short=("stale-state", "delayed-watch")),
    *bug("cloud-leak", "(?i)external", "crashes", cloud("sequential")),
    *bug("folder-twice", "external.*folders", 'crashes after "POST Service shop/web /folders',
         APP, output="(?s)^(?!.*wrote no file)"),
    *bug("local-file", *EXTRA_BACKUP),
    *bug("early-marker", "Missing ConfigMap shop/backup", "crashes after .*its persistent files",
         {"install": {"manifests": ["objects/operator_with_volume.yaml"]},
          "service-account": "none", "faults": ["crash"]}),
    *bug("crash-loop", "crash loop", 'crashes after "create ConfigMap shop/request'),
    *bug("deposed-leader", "ConfigMap shop/main-", "paused", short=("leaders",)),
    *bug("marks-late", "Job shop/step.*more than once", 'crashes after "create Job',
         PRUNED, UNKNOWN, output="focused on 1 of"),
    fine("fine-version"),
    fine("fine-order"),
    *bug("rolls-deployment", "Deployment shop/db.*rolled needlessly", "crashes"),
    *bug("claim-mounted", CLAIM_DELETED, "stale state", RECREATE, output=CLAIM_LEAKED,
         short=("stale-state",)),
    *bug("claim-idle", CLAIM_DELETED, "stale state", RECREATE, output=CLAIM_LEAKED,
         short=("stale-state",)),
    *bug("namespace-stuck", "shop(/main)? is stuck in deletion", "controller is down",
         {"steps": [{"delete": "Namespace/shop"}]}, short=("crash", "early-step")),
    *bug("two-down", r"Pod shop/db-\* has an outage", 'crashes after "delete Pod shop/db-0',
         CHANGE),
    Case("with-invariant", campaign("two-down", CHANGE, {"invariant": [ONE_POD_DOWN]},
                                    rule(check=["availability"]), only("crash")),
         "deletionTimestamp.*size", 'crashes after "delete Pod shop/db-0'),
    *bug("upgrade-outage", "App shop/main has an outage", "old version.*crashes while idle",
         {"upgrade-from": f"RELEASE=old {PYTHON} controller.py upgrade-outage"},
         only("crash")),
    *bug("racks-at-once", "PodDisruptionBudget shop/db is exceeded", "no faults", CHANGE,
         only("delayed-watch")),
    *bug("half-scaled", "App shop/main.*status.step", 'crashes after "StatefulSet ', CHANGE),
    *bug("missing-verb", "cannot update configmaps", "crashes", {"apply": ["objects/role.yaml"]}),
    *bug("upgrade-renames", "Job shop/(main-)?exit", 'old version.*"create Job shop/exit', UPGRADE),
    Case("upgrade-may-repeat", campaign("upgrade-renames", UPGRADE, only("crash"),
                                        rule(check=["repeated", "extra"], object=["Job *exit"]))),
    *bug("address-twice", "App shop/another.*status", "crashes",
         {"steps": [{"apply": "objects/another.yaml"}]}),
    # Its second warning is true too: it does not watch its ConfigMap.
    Case("fine-counter", campaign("fine-counter"),
         output=r"(?s)makes this a warning: Each.*verdict: no bugs.*; 2 warnings"),
    fine("fine-holder"),
    fine("fine-time"),
    fine("fine-history"),
    fine("fine-backoff"),
    *bug("volume-recreated", CLAIM_DELETED, "crashes"),
    *bug("hidden-by-delete", *EXTRA_BACKUP, DELETE),
    *bug("pods-not-rolled", "(StatefulSet|Pod) shop/db", 'crashes after "ConfigMap ', CHANGE),
    *bug("copies-diverge", "Secret shop/.*password", 'crashes after "create Secret shop/server'),
    *bug("digest-diverges", "Secret shop/login.*ConfigMap shop/users", "crashes"),
    *bug("version-copied", "ConfigMap shop/reload.*data.source",
         'crashes after "ConfigMap .*shop/settings', CHANGE),
    *bug("read-error", "Secret shop/login.*password", "reads of Secret", short=("failed-read",)),
    *bug("default-password", "Secret shop/login.*password", 'crashes after "create ServiceAccount'),
    *bug("random-ids", "(?i)external", "crashes", cloud("random"), controller="cloud-leak"),
    *bug("pod-effect", "Job shop/step", "App are delayed|stale state", cloud("sequential"),
         {"pod-stub": f"{CURL}ran -X POST -o /dev/null"}, controller="job-twice",
         short=("stale-state", "delayed-watch")),
    *bug("folder-retried", "external.*folders", 'response.*"POST Service shop/web /folders', APP,
         short=("lost-response",)),
    *bug("joins-twice", "external.*db-0", "crashes after.*external state", APP,
         output="(?s)^(?!.*heals late)"),
    *bug("joins-at-start", "external", "crashes after.*external state", APP,
         {"apply": ["objects/webhook.yaml"]}),
    *bug("reload-skipped", "POST Service shop/web /reload was never run", "crashes", APP,
         output="app-stub wrote no file"),
    Case("call-at-most-once", campaign(
        "reload-skipped", APP, {"at-most-once": ["POST /reload"]}, variant="fixed"),
         "POST Service shop/web /reload was run more than once", 'crashes after "POST'),
    *bug("requeue-after", *EXTRA_BACKUP),
    Case("beyond-horizon", campaign("hourly-timer"),
         output="(?s)--horizon 2h.*verdict: .*beyond the horizon"),
    *bug("hourly-timer", *EXTRA_BACKUP, {"horizon": "2h"},
         output="(?s)^(?!.*beyond the horizon)"),
    *bug("slow-start", *EXTRA_BACKUP),
    *bug("heartbeat", *EXTRA_BACKUP),
    Case("heals-late", campaign("heals-late"),
         output=r"ConfigMap shop/settings heals late(.|\n)*actual +after 600 s"),
    Case("heals-late-fixed", campaign("heals-late", variant="fixed"),
         output="(?s)^(?!.*heals late)"),
    *bug("configmap-lock", *EXTRA_BACKUP),
    *bug("real-time", *EXTRA_BACKUP, {"real-horizon": "1s"}, controller="hidden-by-delete",
         output="verdict: .*real time", deny_ptrace=True),
    *bug("gives-up", "PersistentVolumeClaim shop/data", "crashes", only("crash")),
    *bug("gives-up-silently", "PersistentVolumeClaim shop/data", "crashes",
         {"faults": ["crash"], "whole-runs": True}),
    Case("silent-polls-are-named", campaign("gives-up-silently", only("crash"),
                                            variant="fixed"), output="not planned: the idle polls"),
    *bug("probation", "PersistentVolumeClaim shop/data", 'crashes after "create Secret',
         only("crash")),
    *bug("wrong-manager", "ConfigMap shop/members.*member-1", 'crashes after "create Secret',
         CHANGE, only("crash")),
    *bug("annotation-dropped", "annotations.*applied",
         '"App sets `.*applied`.*" is temporarily rejected', only("rejected-write")),
    fine("fine-debounced", only("crash")),
    *(Case(f"gives-up-in-{field}",
           campaign("fails-at-once", {"env": [f"FIELD={field}"], "faults": ["crash"]}),
           output=f"ended with  status.{field}: Failed", is_inconclusive=True)
      for field in ("phase", "stage")),
    Case("ready-but-failed", campaign("claims-ready", {"pod-stub": "exit 1", "faults": ["crash"]}),
         output="ended with  Ready=True; Job/shop/setup has Failed=True", is_inconclusive=True),
    Case("ready-but-gated", campaign("claims-ready", {"env": ["GATE=example.dev/quota"]}),
         output="cannot start: it has the scheduling gate example.dev/quota", is_inconclusive=True),
    *bug("stuck-recovering", "ConfigMap shop/settings|status.phase", "crashes.*; then .*crashes",
         only("crash")),
    *bug("claims-repair", "Missing ConfigMap shop/settings",
         'crashes after "create Secret.*; then .*"(patch )?ConfigMap .*shop/log', only("crash")),
    *bug("claims-repair-thorough", "Missing ConfigMap shop/settings",
         'then .*"(patch )?ConfigMap .*shop/log', only("crash"), {"thorough": True},
         controller="claims-repair", output="(?s)^(?!.*after two crashes)"),
    *bug("claims-resumption", "Missing ConfigMap shop/settings",
         'then .*"(patch )?ConfigMap .*shop/log', only("crash")),
    Case("notes-its-start", campaign("notes-its-start", only("crash"), {"thorough": True}),
         output="after two crashes, states that differ only"),
    *bug("middle-phase", "ConfigMap shop/migrated", "App sets `phase`",
         only("lost-response")),
    Case("fine-list-watch", campaign("fine-list-watch", only("race"))),
    fine("fine-exit"),
    fine("fine-expiry"),
    Case("outcome-not-allowed", campaign("marks-late", PRUNED, variant="fixed"),
         "Job shop/step|status.phase"),
    Case("may-repeat", campaign("marks-late", PRUNED,
                                rule(check=["repeated"], object=["Job *step"]))),
    Case("without-ignore", campaign("records-origin"), "status.origin", "crashes"),
    Case("with-ignore", campaign("records-origin", rule(field=["status.origin"]))),
    *bug("unrecorded", "status.migrationHistory is not set", 'crashes after "create ConfigMap'),
    *bug("new-id", "instance.*does not match|status.instanceID", "crashes"),
    *bug("early-sweep", "ConfigMap shop/policy is deleted needlessly", "crashes"),
    *bug("partial-group", "Pod shop/group-.-worker is missing", "crashes",
         only("crash", "lost-request")),
    *bug("created-once", "ConfigMap shop/.* is missing", "crashes", only("crash")),
    *bug("healed-by-timer", "Missing ConfigMap shop/connection", "is temporarily rejected",
         only("lost-request", "rejected-write")),
    *bug("response-fails", "SchedulingFailure", "is lost", short=("api",)),
    *bug("cloud-4xx", "status.severity", "PUT Service.*HTTP 403", APP,
         short=("rejected-write",)),
    *bug("conflict-dropped", "ConfigMap shop/settings data.image", "another writer", CHANGE,
         short=("conflict",)),
    *bug("own-write-cache", "ConfigMap shop/slice", "another actor deletes", CHANGE,
         short=("deleted-child",)),
    Case("never-repairs", campaign("never-repairs"), short=("deleted-child", "undone-write")),
    Case("must-repair", campaign("never-repairs", only("deleted-child"),
                                 rule("fail", check=["state"], when=["never-repaired"])),
         "ConfigMap shop/settings is missing", "another actor deletes"),
    Case("status-skipped",
         campaign("status-skipped", CHANGE, only("crash", "lost-lease", "api-outage")),
         "status.(phase|observedGeneration)", "crashes"),
    Case("status-skipped-fixed", campaign("status-skipped", CHANGE, variant="fixed"),
         short=("crash", "downtime", "api-outage")),
    *bug("lease-abandoned", "status.observedGeneration", "cannot renew", CHANGE,
         only("lost-lease")),
    *bug("elected-once", "without a leader.*Lease shop/leader", "cannot renew",
         only("lost-lease"), controller="lease-abandoned"),
    *bug("late-delete", "ConfigMap shop/copy", "before its retry", RECREATE,
         only("lost-request", "early-step")),
    *bug("marks-seen", "ConfigMap shop/settings.*data.image", "just after", CHANGE,
         only("crash", "early-step")),
    *bug("kind-unserved", "Secret shop/data is deleted needlessly", "HTTP 404",
         only("failed-read")),
    *bug("exists-is-done", "ConfigMap shop/settings.*data.image", "ConfigMap are delayed", CHANGE,
         only("delayed-watch", "early-step")),
    *bug("ignores-tombstone", "Extra ConfigMap shop/route", "disconnected", DELETE,
         only("early-step")),
    *bug("forbidden-is-absent", "Missing ConfigMap shop/feature", "HTTP 403",
         only("failed-read")),
    *bug("counts-cached", r"Pod shop/worker-\* is deleted needlessly", "Pod are delayed",
         only("delayed-watch", "lost-response")),
    *bug("trusts-condition", "PodDisruptionBudget shop/db is exceeded", "no faults", CHANGE,
         only("delayed-watch")),
    *bug("standby-works", "ConfigMap shop/standby-", "two controller processes",
         only("second-process")),
    *bug("primary-unreachable", "Service shop/db has no endpoint while a node is lost",
         "node of Pod shop/db-0 is lost", only("lost-node")),
    Case("waits-for-fencing",
         campaign("primary-unreachable", only("lost-node"), rule(check=["no-failover"]))),
    Case("fine-any-primary", campaign("primary-unreachable", CHANGE, only("pods"),
                                      {"invariant": [NO_POD_FAILS]}, variant="fixed"),
         output=r"(?s)^(?=.*forgiven in \d+ runs: It is the fault's own effect)"
                r".*broken-rollout \(2\).*verdict: no bugs(?!.*warning)"),
    Case("eviction-refused", campaign("primary-unreachable", only("evicted-pod", "lost-pods"),
                                      {"apply": ["objects/budget.yaml"]}, variant="fixed"),
         output=r"not injected: .*refused it: Cannot\s+evict"),
    *bug("two-primaries", "Service shop/db keeps too many endpoints", "unreachable for 2m",
         only("lost-node")),
    *bug("hanging-call", "has no endpoint while a node is lost", "is lost", APP, only("lost-node"),
         replays=True),
    *bug("half-failover", "without an endpoint", "is evicted.*; then the controller crashes",
         only("evicted-pod", "crash")),
    *bug("half-failover-of-node", "without an endpoint", "is lost.*; then the request .* is lost",
         only("lost-node", "lost-request"), controller="half-failover", replays=True),
    *bug("fenced-primary", "without an endpoint", "for 2m.*; then the controller crashes",
         only("lost-node", "unready-pod", "crash"), replays=True),
    *bug("announces-repair", "Repairing|Missing ConfigMap", "is lost; then the controller crashes",
         only("lost-request", "crash")),
    *bug("announces-repair-of-outage", "Repairing|Missing ConfigMap",
         "server is down.*; then the controller crashes", only("api-outage", "crash"),
         controller="announces-repair"),
    *bug("credits-new-image", "violates the invariant", "no faults", DURING_JOB, only("crash")),
    *bug("stamps-jobs", "SIZE", "just after", CHANGE, only("early-step")),
    *bug("dead-pod-kept", "too few ready Pods after a Pod has failed", "Failed",
         only("failed-pod"), id="app-e850c0d4"),
    *bug("fix-blocked", "main never meets `expect` after a rollback", "takes that step back",
         CHANGE, only("broken-rollout"), replays=True),
    # The step sets the size to 1, which is also the tag of the unchanged image.
    Case("image-is-not-new", campaign("pods-not-rolled", CHANGE, only("broken-rollout"),
                                      variant="fixed"), output=r"broken-rollout \(1\)"),
    *bug("rollback-ignored", "keeps the broken revision", "takes that step back", CHANGE,
         only("broken-rollout")),
    *bug("restores-again", "Job shop/restore was run more than once", "shop/db-1 ends",
         only("failed-pod")),
    Case("dashed-address", campaign("old-address", APP, {"env": ["DOT=-"]}, only("lost-pods")),
         "keeps the address of a Pod that is gone"),
    Case("fine-per-node", campaign("fine-per-node", APP, only("lost-pods", "lost-node")),
         output="(?s)^(?!.*WARNING)"),
    *bug("obsolete-job", "after a rollback", "never starts", CHANGE, only("broken-rollout")),
    *bug("needs-a-survivor", "after a Pod has failed", "all Pods end", only("failed-pod")),
    *bug("rolls-past-unready", "loses a healthy Pod while another is unready", "db-0 is unready",
         CHANGE, only("unready-pod"), replays=True),
    *bug("worker-lost", "never meets `expect` after an eviction: status.phase is .Waiting.",
         "worker.* is evicted", {"long-running": ["worker"]}, only("evicted-pod")),
    *bug("fails-while-down", "too few ready Pods after a Pod has failed",
         "Failed while the controller is down", only("failed-pod")),
    *bug("awaits-lost-pod", "Pod shop/db-0 is missing", 'deletes the object just after "create Pod',
         only("deleted-child")),
    *bug("logs-and-forgets", "Missing Service shop/db", '"create Service shop/db" is temporarily',
         only("rejected-write"), has_probes=True),
    # The first turn of this fault must go to the Service.
    Case("logs-and-forgets-at-once", campaign("logs-and-forgets", only("rejected-write")),
         "Missing Service shop/db", has_probes=True, flags=("--max-runs=1",)),
    *bug("forgets-in-a-group", "Missing Service shop/db", '"create Service shop/db" is temporarily',
         only("rejected-write"), {"focus": ["Service: true"]}, has_probes=True),
    Case("backs-off", campaign("backs-off", only("rejected-write"), {"focus": ["App: true"]}),
         has_probes=True, output="(?s)^(?!.*heals late)"),
    # The rejection must end although a Pod is still starting.
    Case("starts-many-pods",
         campaign("starts-many-pods", only("rejected-write"), {"focus": ["Service: true"]}),
         has_probes=True),
    *bug("awaits-pending-pod", "after a rollback", "db-0 never starts", CHANGE,
         only("broken-rollout")),
    *(Case(f"awaits-{name}", campaign("awaits-pending-pod", CHANGE, only("broken-rollout"),
                                      {"env": [f"IMAGE={pattern}"]}),
           "after a rollback", "db-0 never starts")
      for name, pattern in (("mirrored-image", "mirror:5000/{}"), ("image-variant", "{}-alpine"))),
    Case("restarts-before-upgrade",
         campaign("restarts-before-upgrade", CHANGE, only("broken-rollout")),
         output=r"(?s)broken-rollout \(2\)(?!.*not injected)"),
    *bug("unready-is-final", "after Pods were unready", "is unready after the first convergence",
         only("unready-pod")),
    *bug("restarts-starting-pod", "Pod shop/db-. is deleted needlessly", "is evicted",
         only("evicted-pod")),
    Case("latched", campaign("latched", only("failed-pod")), output="UNCONFIRMED 1.*data.writes",
         is_inconclusive=True),
    *bug("named-with-prefix", "Pod shop/main metadata.labels", "evicted",
         only("evicted-pod", "crash")),
    *bug("update-forgets-field", "GracePeriodSeconds differs from a direct creation", "",
         CHANGE, only("early-step"), output="(?s)^(?!.*WARNING)"),
    *bug("child-outlives-feature", "Service shop/peers exists only after an edit", "", TWO_EDITS,
         only("lost-request"), output="(?s)^(?!.*WARNING)"),
    Case("child-outlives-traces", campaign("child-outlives-traces", TWO_EDITS, only("race"),
                                           rule("warn", check=["edits"])),
         output=r"(?s)WARNING 1  ConfigMap shop/note-a .*Service shop/peers exists.*/note-b"),
    Case("path-must-not-matter", campaign("child-outlives-feature", CHANGE,
                                          rule("fail", check=["edits"])),
         "exists only after an edit", replays=True),
    *bug("ignores-edit", "Step 1 takes effect only after a restart", "", CHANGE,
         only("crash", "early-step"), output="(?s)^(?!.*WARNING)", replays=True),
    Case("ignores-edit-with-trace", campaign("ignores-edit-with-trace", CHANGE, only("crash")),
         "Step 1 takes effect only after a restart",
         output=r"(?s)^(?!.*BUG 2).*data\.image before the restart"),
    Case("edit-drops-default", campaign("edit-drops-default", CHANGE, only("crash")),
         output=r"WARNING 1  ConfigMap shop/settings data\.mode differs from a direct creation"),
    Case("notes-earlier-phase", campaign("notes-earlier-phase", CHANGE, only("early-step")),
         output="WARNING.*earlier is New instead of Ready"),
    *bug("replaces-after-rollback", "annotations.earlier is not set", 'crashes after "Pod ',
         CHANGE, only("crash", "stale-state")),
    *bug("numbers-revisions", "Extra ControllerRevision", 'crashes after "create ControllerRev',
         CHANGE, only("crash", "stale-state")),
    *bug("slow-edit", "Extra ConfigMap shop/leak", "crashes", CHANGE, only("crash")),
    *warning("unwatched-child", "ConfigMap shop/settings is repaired only after a restart",
             only("deleted-child")),
    Case("updates-in-place",
         campaign("updates-in-place", CHANGE,
                  only("crash", "evicted-pod", "broken-rollout", "deleted-child")),
         output="(?s)^(?!.*WARNING)"),
    *bug("forgets-child", "ConfigMap shop/settings.*data.size", 'response to "create ConfigMap',
         CHANGE, only("lost-response")),
    *bug("claim-names-pod", "status.phase", "SIGTERM", IN_POD, only("crash", "shutdown"),
         output=r"crash \(4\)", replays=True),
    *bug("marks-file-early", "Missing ConfigMap shop/settings", 'its emptyDir"$',
         IN_POD, only("crash"), replays=True),
    Case("file-beyond-horizon", campaign("hourly-file", IN_POD, only("crash")),
         output='"a change to its emptyDir" waits for a timer'),
    *bug("trusts-empty-dir", "Extra ConfigMap shop/backup-", "its Pod is replaced", IN_POD,
         only("crash"), replays=True),
    Case("fine-own-pod", campaign("fine-own-pod", IN_POD, only("restarts")),
         output="(?s)^(?!.*WARNING)"),
    Case("unused-volume", campaign("unused-volume", only("shutdown"))),
    *bug("awaits-init-container", "never meets `expect`", "during its init container work",
         only("evicted-pod"), replays=True, output="(?s)^(?!.*did not run)"),
    *bug("retries-run-out", "status.phase", 'from "App ', only("api-outage")),
    *bug("old-address", "follows.host keeps the address of a Pod that is gone",
         "evicted while the controller is down", APP, only("evicted-pod")),
    *bug("deadline-is-final", "after Pods start late", "Pending for 10m", only("pending-pods")),
    *bug("wipes-claims", "Claim shop/db-. is deleted needlessly", "all Pods are lost",
         only("lost-pods", "evicted-pod")),
    *bug("watch-ends", "ConfigMap shop/settings", "down for 5m after", CHANGE, only("api-outage")),
    *bug("feature-dropped", "ConfigMap shop/settings.*data.image", "when the controller starts",
         CHANGE, only("api-outage")),
    *bug("secret-goes-first", "App shop/main is stuck in deletion", "Secrets and ConfigMaps",
         DELETE, {"apply": ["objects/login.yaml"]}, only("deleted-inputs")),
    *bug("failure-unseen", "never meets `expect`", "exits with 1", only("failed-job")),
    *bug("gone-is-done", "Job shop/step never succeeds", "a Job.*is deleted",
         only("lost-job", "failed-job")),
    *bug("targets-dropped", "external entry app/db-. is deleted needlessly", "list of Pod", APP,
         only("slow-list", "lost-pods")),
    *bug("cleanup-skipped", "Extra external entry app/tunnel", "DELETE", APP, DELETE,
         only("lost-request")),
    Case("fine-revocation",
         campaign("revokes-default", APP, RECREATE, only("crash", "early-step"))),
    Case("brief-duplicate", campaign("brief-duplicate", only("lost-response")),
         output="WARNING 1  Deployment shop/db-. is deleted needlessly"),
    Case("second-tunnel", campaign("second-tunnel", APP, only("crash")),
         output="WARNING 1  external entry app/tunnel is created more than once"),
    *bug("calls-lost-pod", "App shop/main stays unready while a node is lost", "is lost", APP,
         only("lost-node")),
    *bug("wrong-lifetime", "data.expiry has a wrong time: 3650d after its write, expected 7d",
         'crashes after "create ConfigMap shop/policy', only("crash"),
         output=r"masked: App shop/main status.since \(a past time"),
    *bug("wrong-unix-lifetime", "data.expiry has a wrong time", "crashes", only("crash"),
         {"env": ["FORMAT=%s"]}, controller="wrong-lifetime"),
    *bug("extends-expiry", "data.expiry is moved by a restart", "no faults", only("crash"),
         replays=True),
    fine("fine-deadlines", CHANGE, only("downtime", "early-step", "api-outage")),
    *warning("leaves-child", "Deployment shop/main remains after the deletion", DELETE,
             only("lost-request")),
    # The run that has removed the taint is not to blame.
    *warning("leaves-taint", "Node worker spec.taints remains.*no bugs.*; 1 warning", DELETE,
             {"apply": ["objects/shared.yaml"]}, only("lost-request")),
    *bug("blocks-namespace", "App shop/main is stuck in deletion", "no faults",
         {"steps": [{"delete": "Namespace/shop"}]}, only("crash", "early-step"), replays=True),
    *warning("overwrites-lists", "imagePullSecrets is replaced without a lock",
             {"apply": ["objects/shared.yaml"]}, only("conflict", "lost-request")),
    *bug("abandons-claim", "data-0 is abandoned", "evicted", only("evicted-pod")),
    *bug("renames-migration", "Job shop/migrate-1 was run more than once", "evicted",
         only("evicted-pod")),
    *question("stays-read-only", r"field:\s+\[.ConfigMap\s+shop/settings:\s+data.writes.]",
              only("evicted-pod")),
    Case("may-stay-read-only", campaign("stays-read-only", only("evicted-pod"), rule(
        check=["field"], field=["ConfigMap shop/settings: data.writes"])),
         output=r"(?s)^(?!.*WARNING).*not judged: \d+ other difference"),
    Case("must-become-writable", campaign("stays-read-only", only("evicted-pod"), rule(
        "fail", check=["field"], field=["ConfigMap shop/settings: data.writes"])), "data.writes"),
    *bug("error-is-absence", "external.*folders", 'the call "GET Service shop/web /folders" fails',
         APP, only("failed-read"), replays=True),
    *bug("lost-lookup", "(?i)external", 'the call "send GET / to the dependency" fails',
         cloud("sequential"), only("failed-read")),
    *bug("drops-command", "external", 'the call "send 2 bytes to Pod shop/db-.*" fails',
         APP, only("rejected-write"), replays=True),
    *bug("revokes-briefly", "external entry.*grant.* is deleted needlessly", "crashes while idle",
         APP, only("crash")),
    *bug("ticks-twice", "backup-.* was run more than once", 'crashes after "create Persistent',
         only("crash", "downtime")),
    *bug("forgets-target", 'data.target is "local"', "crashes", only("crash")),
    Case("ticks-at-each-start", campaign("ticks-at-each-start", only("crash"))),
    *bug("postpones-rotation", "status.lastRotation is moved by a restart", "while idle",
         only("crash")),
    *bug("counts-twice", "status.credits is 200", "crashes", {"env": ["AMOUNT=100"]},
         only("crash")),
    Case("counts-one-more", campaign("counts-twice", {"env": ["AMOUNT=1"]}, only("crash")),
         output="UNCONFIRMED 1.*status.credits", is_inconclusive=True),
    fine("fine-apply", CHANGE),
    fine("fine-heartbeat"),
    fine("fine-retries"),
    fine("fine-choice"),
    fine("fine-transitions", only("downtime")),
    fine("fine-last-error", CHANGE, only("lost-response", "early-step")),
    Case("fine-versioned", campaign("fine-versioned", only("downtime", "stale-state")),
         output="WARNING.*data.version"),
)
