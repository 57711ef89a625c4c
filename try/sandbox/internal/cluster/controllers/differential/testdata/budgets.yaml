- kind: Deployment
  metadata: {name: healthy}
  spec:
    replicas: 2
    selector: {matchLabels: {app: healthy}}
    template:
      metadata: {labels: {app: healthy, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: partial}
  spec:
    replicas: 3
    selector: {matchLabels: {app: partial}}
    template:
      metadata: {labels: {app: partial, version: a, fails: always}}
      spec: {containers: [{name: main, image: main}]}
---
- {kind: PodDisruptionBudget, metadata: {name: count}, spec: {minAvailable: 1, selector: {matchLabels: {app: healthy}}}}
- {kind: PodDisruptionBudget, metadata: {name: partial}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: partial}}}}
- {kind: PodDisruptionBudget, metadata: {name: empty}, spec: {minAvailable: 1, selector: {matchLabels: {app: none}}}}
---
- {kind: Deployment, metadata: {name: healthy}, spec: {replicas: 3}}
---
- {kind: PodDisruptionBudget, metadata: {name: count}, spec: {minAvailable: 60%}}
