# Crash-tests the Ptah operator with its unedited chart. README.md lists the files that you provide.
kubernetes: '1.37'
namespace: ptah
install: {helm: chart, values: [values.yaml]}
processes: [{deployment: operator-ptah-operator, command: [/manager]}]
postgres: {databases: [shop, crm], setup: CREATE TABLE credits (amount integer)}
apply: [workload/database.yaml]
timeout: 10m
images:
  example.test/operator: {directory: images/operator}
  example.test/ptah: {directory: images/ptah}

invariant:
  # Never neither: a claim or a record names each Apply's Job that was ever created, for as long as
  # its resource exists.
  - >-
    created.all(job, job.kind != "Job" || job.metadata.labels["operator.ptah.run/operation"] != "apply" ||
    objects.all(o, o.metadata.uid != job.metadata.ownerReferences[0].uid || job.metadata.name in [
    o.status.?activeOperation.jobName.orValue(""), o.status.?lastRun.jobName.orValue(""),
    o.status.?unresolvedRun.jobName.orValue(""), o.status.?pendingObservation.applyJobName.orValue("")] ||
    o.status.?journal.entries.orValue([]).exists(e, e.?jobName.orValue("") == job.metadata.name)))
  # Never both. A migration keeps its claim beside its own unresolved run, until the Pod stops.
  - >-
    PtahMigration: object.?status.activeOperation.type.orValue("") != "Apply" || (has(object.status.unresolvedRun) ?
    object.status.unresolvedRun.operationID == object.status.activeOperation.id :
    object.status.?lastRun.operationID.orValue("") != object.status.activeOperation.id)
  - >-
    PtahSchema: object.?status.activeOperation.type.orValue("") != "Apply" || !has(object.status.pendingObservation)
  # No SQL twice.
  - externalState.postgres.databases.shop.tables["public.credits"].rows.size() <= 1
  # One Job for an Apply's claim, even if the first is gone.
  - >-
    Job: object.metadata.labels["operator.ptah.run/operation"] != "apply" || created.filter(o, o.kind == "Job" &&
    o.metadata.labels["operator.ptah.run/operation-id"] == object.metadata.labels["operator.ptah.run/operation-id"]
    ).size() <= 1
  # Each live executor has the Lease, under the epoch of its claim or of its record.
  - >-
    Pod: object.metadata.labels["operator.ptah.run/operation"] != "apply" || object.status.phase in ["Succeeded", "Failed"] ||
    objects.exists(lease, lease.kind == "Lease" && lease.?spec.holderIdentity.orValue("") != "" && objects.exists(o,
    [o.?status.activeOperation, o.?status.pendingObservation].exists(held, held.hasValue() &&
    held.value().?id.or(held.value().?applyOperationID).value() == object.metadata.annotations["operator.ptah.run/operation-id"] &&
    held.value().?leaseEpoch == lease.metadata.?annotations["operator.ptah.run/lease-epoch"])))
  # No database Lease is held without a claim or a record. A claim learns the Lease's epoch one write
  # after it has taken the Lease, and before it has a snapshot of its Pod.
  - >-
    Lease: !object.metadata.name.startsWith("ptah-t-") || object.spec.?holderIdentity.orValue("") == "" || objects.exists(o,
    object.metadata.?annotations["operator.ptah.run/lease-epoch"] in
    [o.?status.activeOperation.leaseEpoch, o.?status.pendingObservation.leaseEpoch, o.?status.pendingLockRelease.leaseEpoch] ||
    o.?status.activeOperation.type.orValue("") in ["Plan", "Apply"] && !has(o.status.activeOperation.admissionSnapshot))

table-fields: [status.activeOperation.type, status.phase]

rules:
  - match:
      check: [state, omitted, kept, late, recovery]
      fault:
        - {kind: [crash, lost-response], write: PtahMigration sets dispatchStarted}
        - {kind: [lost-request, lost-response], write: Job ptah-m-apply-* is created}
      state:
        - >-
          PtahMigration: has(object.status.unresolvedRun) &&
          externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 0
    action: ignore
    reason: From the mark to the response to the Job's create, a migration's outcome may be unknown.
  - match:
      check: [state, omitted, kept, late, recovery]
      fault:
        - {kind: [crash, lost-response], write: PtahSchema sets dispatchStarted}
        - {kind: [lost-request, lost-response], write: Job ptah-apply-* is created}
      state:
        - >-
          PtahSchema: object.status.phase == "AwaitingApproval" && objects.exists(o, o.kind == "PtahSchemaApproval") &&
          !("public.customers" in externalState.postgres.databases.crm.tables)
    action: ignore
    reason: So may a schema's. Its proof then finds no change, and it asks for a new approval.
  - match: {check: [repeated], object: [Job *-history-*]}
    action: ignore
    reason: A History Job only reads, and a restart may repeat it.
  - match:
      check: [state]
      fault: [{kind: [early-step]}]
      state:
        - >-
          PtahMigration: object.?status.resolvedRun.resolution.orValue("") == "HistoryRead" &&
          externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 1
    action: ignore
    reason: An edit during an Apply makes its outcome unknown, until a History reading settles it.

workloads:
  migration:
    apply: [workload/migration.yaml]
    steps:
      - apply: workload/approve-migration.yaml
    expect: ['externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 1']
  schema:
    apply: [workload/schema.yaml]
    steps:
      - apply: workload/approve-schema.yaml
    expect: ['"public.customers" in externalState.postgres.databases.crm.tables']
  shared:
    apply: [workload/shared.yaml]
    expect:
      - externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 1
      - '"public.customers" in externalState.postgres.databases.shop.tables'
  edited:
    apply: [workload/always.yaml]
    horizon: 6m  # Finished Jobs stay for five minutes.
    steps:
      - patch: {object: PtahMigration/app/shop, merge: {spec: {interval: 23h}}}
    expect: ['externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 1']
