processes: [{command: [./manager, random-name, --with-bug]}]
crds: [crds.yaml]
apply: [task.yaml]
faults: [crash]
steps:
  - patch: {object: Task/backup, merge: {metadata: {labels: {tier: a, app: b}}}}
rules:
  - match: {check: [extra, repeated], object: [Job default/backup-*], id: [job-1442c1fd]}
    action: ignore
    reason: Known.
  - {match: {field: [status.host], when: [moved]}, action: ignore, reason: Pods trade places.}
