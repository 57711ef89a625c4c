- kind: Job
  metadata: {name: succeeds}
  spec:
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: fails}
  spec:
    backoffLimit: 0
    template:
      metadata: {labels: {fails: always}}
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: indexed}
  spec:
    completionMode: Indexed
    completions: 3
    parallelism: 2
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: suspended}
  spec:
    suspend: true
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: expires}
  spec:
    ttlSecondsAfterFinished: 0
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: foreign}
  spec:
    managedBy: example.dev/other
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main}]}
- kind: Job
  metadata: {name: interrupted}
  spec:
    backoffLimit: 0
    template:
      spec: {restartPolicy: Never, containers: [{name: main, image: main, envFrom: [{secretRef: {name: gate}}]}]}
---
- {kind: Job, metadata: {name: suspended}, spec: {suspend: false}}
- {kind: Job, metadata: {name: interrupted}, spec: {suspend: true}}
- {kind: Job, metadata: {name: fails}, spec: {ttlSecondsAfterFinished: 0}}
---
- {kind: Secret, metadata: {name: gate}}
- {kind: Job, metadata: {name: interrupted}, spec: {suspend: false}}
- {kind: Job, metadata: {name: succeeds}, delete: Orphan}
