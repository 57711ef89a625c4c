"""Selects the writes of each row of docs/gate/durable-writes.md, as `focus` expressions."""

RESOURCE = 'object.kind in ["PtahSchema", "PtahMigration"] && oldObject != null'
APPLY_JOB = 'Job: object.metadata.name.contains("-apply-")'
REALM_LEASE = 'Lease: object.metadata.name != "ptah-operator-leader"'


def applies(version):
    return f'{version}.?status.activeOperation.type.orValue("") == "Apply"'


def changes(path):
    return f"{RESOURCE} && object.?{path} != oldObject.?{path}"


def changes_claim(field):
    return (f"{changes('status.activeOperation.' + field)} && {applies('object')} && "
            f"{applies('oldObject')}")


ROWS = {
    "finalizer": [
        f'{changes("metadata.finalizers")} && objects.exists(o, o.kind.endsWith("Approval"))'],
    "claim": [f"{RESOURCE} && {applies('object')} && !({applies('oldObject')})"],
    "lease": [REALM_LEASE],
    "epoch": [changes_claim("leaseEpoch")],
    "projection": ["ConfigMap: has(object.metadata.ownerReferences)"],
    "snapshot": [changes_claim("admissionSnapshot")],
    "approval": ['object.kind.endsWith("Approval") && oldObject != null'],
    "mark": [changes_claim("dispatchStarted")],
    "create": [f"{APPLY_JOB} && oldObject == null"],
    "uid": [changes_claim("jobUID")],
    "ttl": [f"{APPLY_JOB} && oldObject != null && object.spec != oldObject.spec"],
    "outcome": [f"{RESOURCE} && !({applies('object')}) && {applies('oldObject')}"],
    "release": [changes("status.pendingLockRelease")],
    # Only an upgrade causes it. It is crashed at the mark, and again at the retirement.
    "retirement": [changes_claim("dispatchStarted"), changes("status.pendingBindingRetirement")],
}
