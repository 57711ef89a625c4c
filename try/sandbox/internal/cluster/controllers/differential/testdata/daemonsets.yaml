- kind: DaemonSet
  metadata: {name: agent}
  spec:
    selector: {matchLabels: {app: agent}}
    template:
      metadata: {labels: {app: agent, version: a}}
      spec: {containers: [{name: main, image: main}]}
---
- {kind: DaemonSet, metadata: {name: agent}, spec: {template: {metadata: {labels: {version: b}}}}}
---
- {kind: DaemonSet, metadata: {name: agent}, spec: {template: {metadata: {labels: {version: a}}}}}
---
- {kind: DaemonSet, metadata: {name: agent}, delete: Background}
