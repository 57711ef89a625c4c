- kind: StatefulSet
  metadata: {name: shifted}
  spec:
    replicas: 2
    ordinals: {start: 5}
    updateStrategy: {rollingUpdate: {partition: 1}}
    selector: {matchLabels: {app: shifted}}
    template:
      metadata: {labels: {app: shifted, version: a}}
      spec: {containers: [{name: main, image: main}]}
---
- {kind: StatefulSet, metadata: {name: shifted}, spec: {template: {metadata: {labels: {version: b}}}}}
---
- {kind: Pod, metadata: {name: shifted-5}, delete: Background}
---
- {kind: StatefulSet, metadata: {name: shifted}, spec: {ordinals: {start: 4}}}
