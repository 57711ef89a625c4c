# With --table, derives the durable-write table of an Apply for both families.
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
# Without a wait for the TTL of finished Jobs, a run takes half the time.
cluster-controllers: [-ttl-after-finished]
horizon: 90s

table-fields: [status.activeOperation.type, status.phase]
faults: [crash, lost-response]
focus:
  - Job ptah-*apply-* is created
  - 'Job: object.metadata.name.contains("-apply-") && oldObject != null && object.spec != oldObject.spec'
  - 'Lease: oldObject == null || object.spec.?holderIdentity != oldObject.spec.?holderIdentity'

workloads:
  migration:
    apply: [workload/migration.yaml]
    steps:
      - apply: workload/approve-migration.yaml
    expect: ['externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 1']
    focus:
      - PtahMigration sets finalizers
      - PtahMigrationApproval sets Consumed
      - >-
        PtahMigration: [object, oldObject].exists(o, o != null && (o.?status.pendingLockRelease.hasValue() ||
        o.?status.activeOperation.type.orValue("") == "Apply"))
    rules:
      - match:
          check: [state, omitted, kept, late]
          fault:
            - {kind: [crash, lost-response], write: PtahMigration sets dispatchStarted}
            - {kind: [lost-response], write: Job ptah-m-apply-* is created}
          state: ['PtahMigration: has(object.status.unresolvedRun)']
        action: ignore
        reason: The outcome is unknown by design.
  schema:
    apply: [workload/schema.yaml]
    steps:
      - apply: workload/approve-schema.yaml
    expect: ['"public.customers" in externalState.postgres.databases.crm.tables']
    focus:
      - PtahSchemaApproval sets Consumed
      - 'ConfigMap: object.metadata.name.startsWith("ptah-plan-")'
      - >-
        PtahSchema: [object, oldObject].exists(o, o != null && (o.?status.pendingLockRelease.hasValue() ||
        o.?status.activeOperation.type.orValue("") == "Apply"))
    rules:
      - match:
          check: [state, omitted, kept, late, keeps-changing]
          fault:
            - {kind: [crash, lost-response], write: PtahSchema sets dispatchStarted}
            - {kind: [lost-response], write: Job ptah-apply-* is created}
          state:
            # The proof may wait for longer than the horizon.
            - 'PtahSchema: object.status.?pendingObservation.outcome.orValue("") == "OutcomeUnknown"'
            - >-
              PtahSchema: object.status.phase == "AwaitingApproval" && objects.exists(o, o.kind == "PtahSchemaApproval") &&
              !("public.customers" in externalState.postgres.databases.crm.tables)
        action: ignore
        reason: The outcome is unknown by design.
