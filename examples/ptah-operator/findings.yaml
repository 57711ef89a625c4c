# Each workload shows one finding of docs/ptah.md, which has the commands. The set-up is that of
# stopgap.yaml.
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
horizon: 90s
cluster-controllers: [-ttl-after-finished]

workloads:
  orphaned-lease:  # G1
    apply: [workload/always.yaml]
    steps:
      - patch: {object: PtahMigration/app/shop, merge: {spec: {interval: 23h}}}
        when: 'Lease: object.metadata.name.startsWith("ptah-t-")'
      - advance: 17m
    converged-invariant:
      # A claim has the epoch of each held database Lease.
      - >-
        Lease: !object.metadata.name.startsWith("ptah-t-") || object.spec.holderIdentity == "" ||
        objects.exists(o, o.?status.activeOperation.leaseEpoch == object.metadata.?annotations["operator.ptah.run/lease-epoch"])

  expired-window:  # G2
    apply: [findings/short-window.yaml, findings/lease-for-100s.yaml]
    horizon: 2m
    invariant:
      # No Apply is dispatched after its window.
      - >-
        Job: object.metadata.labels["operator.ptah.run/operation"] != "apply" || objects.all(o,
        !o.?status.activeOperation.dispatchNotAfter.hasValue() ||
        timestamp(object.metadata.creationTimestamp) < timestamp(o.status.activeOperation.dispatchNotAfter))

  lost-commit:  # G3
    apply: [workload/always.yaml]
    faults: [lost-response]
    focus: [PtahMigration sets lastRun]  # SQL is in any focus.
    invariant:
      # If the first run is recorded as failed, it has left no row of its transaction.
      - >-
        PtahMigration: object.?status.lastRun.outcome.orValue("") != "Failed" || has(oldObject.status.lastRun) ||
        externalState.postgres.databases.shop.tables["public.credits"].rows.size() == 0
    rules:
      - match: {check: [state, effects, progress, recovery]}
        action: ignore
        reason: This workload tests only its invariant.

  repeated-apply:  # G4
    postgres:
      setup: CREATE TABLE credits (amount integer); INSERT INTO credits VALUES (100), (100)
    apply: [findings/failing-schema.yaml]
    steps:
      # The run would never converge otherwise.
      - patch: {object: PtahSchema/app/shop, merge: {spec: {suspend: true}}}
        when: 'created.filter(o, o.kind == "Job" && o.metadata.name.contains("apply")).size() == 3'
    invariant:
      # The run is much shorter than the schema's failureRetryInterval.
      - 'created.filter(o, o.kind == "Job" && o.metadata.name.contains("apply")).size() <= 1'

  longest-deadline:  # G5
    apply: [findings/longest-deadline.yaml]

  unread-plan:  # G6
    apply: [workload/always.yaml]
    faults: [failed-read]
    steps:
      # This step changes nothing that the operator uses. `failed-read` hits the first read of an
      # object in each step, so it then hits a read of the plan during the Apply.
      - patch: {object: Service/app/db, merge: {metadata: {labels: {applying: 'true'}}}}
        when: 'Pod: object.metadata.labels["operator.ptah.run/operation"] == "apply"'
    invariant:
      - 'PtahMigration: !object.?status.unresolvedRun.hasValue()'
    rules:
      - match: {check: [state, effects, progress]}
        action: ignore
        reason: This workload tests only its invariant.

  late-start:
    apply: [findings/short-window.yaml, findings/lease-for-70s.yaml]
    converged-invariant:
      # The file is applied wholly or not at all.
      - externalState.postgres.databases.shop.tables["public.credits"].rows.size() != 1
