processes: [{command: [./manager, random-name, --with-bug]}]
crds: [crds.yaml]
apply: [task.yaml]
faults: [crash]
steps:
  - patch: {object: Task/backup, merge: {metadata: {labels: {tier: a, app: b}}}}
rules:
  - match: {check: [progress, repeated, state], object: [Job default/backup-*], id: [job-1442c1fd]}
    action: ignore
    reason: Known.
  - {match: {field: [status.host], when: [exchanged]}, action: ignore, reason: Pods trade places.}
