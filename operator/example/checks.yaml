# The example's settings for `stopgap try`. example.py adds the commands and manifests.

horizon: 6m  # Longer than the Leases and the Jobs' TTL.
timeout: 15m
faults: [default, pruned-job]

invariant:
  # Never both: an Apply's claim and the record of its outcome.
  - >-
    PtahSchema: object.?status.activeOperation.type.orValue("") != "Apply" ||
    !has(object.status.pendingObservation)
  - >-
    PtahMigration: object.?status.activeOperation.type.orValue("") != "Apply" ||
    !has(object.status.unresolvedRun) &&
    object.status.?lastRun.jobName != object.status.?activeOperation.jobName
  # Never neither: the write that ends a marked claim stores its record.
  - >-
    PtahSchema: oldObject == null || oldObject.?status.activeOperation.type.orValue("") != "Apply" ||
    !has(oldObject.status.activeOperation.dispatchStarted) ||
    oldObject.status.?activeOperation.id in
    [object.status.?activeOperation.id, object.status.?pendingObservation.applyOperationID]
  - >-
    PtahMigration: oldObject == null ||
    oldObject.?status.activeOperation.type.orValue("") != "Apply" ||
    !has(oldObject.status.activeOperation.dispatchStarted) ||
    oldObject.status.?activeOperation.id in
    [object.status.?activeOperation.id, object.status.?unresolvedRun.operationID] ||
    oldObject.status.?activeOperation.jobName == object.status.?lastRun.jobName
  # The ledger counts no change twice.
  - external.findAll("ledger.changes VALUES .[0-9]+").all(row, row.endsWith("(1"))

expect:
  # Two migrations, their history table, and the schema's table.
  - external.findAll("ledger.changes VALUES").size() == 4

rules:
  - match:
      check: [state, omitted, kept, late]
      state:
        - 'PtahMigration: object.status.lastRun.outcome == "Unknown"'
        - >-
          PtahSchema: !has(object.status.applied) && objects.exists(o,
          o.kind == "PtahSchemaApproval" &&
          o.status.conditions.exists(c, c.type == "Consumed" && c.status == "True"))
    action: ignore
    reason: A marked claim without its Job has an unknown outcome.
  - match:
      check: [repeated]
      object: [Job *-resolve-*, Job *-verify-*, Job *-observe-*, Job *-plan-*, Job *-history-*]
    action: ignore
    reason: Only an Apply changes the database.
  - match: {check: [field], object: [Lease], field: [spec.leaseTransitions]}
    action: warn
    reason: A recovery may acquire the Lease once more. Ptah relies on the epoch, not on this count.
  - match:
      check: [extra]
      object: [Job]
      fault: &ttl-rejected [{kind: [rejected-write], verb: patch, object: Job}]
    action: warn
    reason: A rejected TTL does not delay the outcome, so the Job remains.
  - match: {field: [status.lastRun.jobName, status.lastRun.jobUID], fault: *ttl-rejected}
    action: warn
    reason: The record refers to a Job that still exists.
  - match: {object: [Lease], field: [spec.leaseDurationSeconds]}
    action: ignore
    reason: The two resources share a realm, and either may hold its Lease last.
  - match: {check: [order], object: [external]}
    action: ignore
    reason: Either resource may change the database first.

# These also hold after an unknown outcome (docs/lifecycle/overview.md#outcomes).
converged-invariant:
  - >-
    objects.all(o, !o.?status.activeOperation.hasValue() &&
    !o.?status.pendingObservation.hasValue() && !o.?status.pendingLockRelease.hasValue())
  - >-
    PtahSchema: object.status.phase ==
    (external.contains("TABLE public.customers") ? "InSync" : "AwaitingApproval")
  - >-
    PtahMigration: has(object.status.unresolvedRun) ||
    object.status.phase == (external.contains("total numeric") ? "InSync" : "AwaitingApproval")
