- kind: Deployment
  metadata: {name: background}
  spec:
    selector: {matchLabels: {app: background}}
    template:
      metadata: {labels: {app: background, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Deployment
  metadata: {name: foreground}
  spec:
    selector: {matchLabels: {app: foreground}}
    template:
      metadata: {labels: {app: foreground, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: orphan}
  spec:
    selector: {matchLabels: {app: orphan}}
    template:
      metadata: {labels: {app: orphan, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Pod
  metadata: {name: blocked-0, labels: {app: blocked, version: a}, finalizers: [example.dev/hold]}
  spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: released}
  spec:
    selector: {matchLabels: {app: released}}
    template:
      metadata: {labels: {app: released, version: a}}
      spec: {containers: [{name: main, image: main}]}
- {kind: ConfigMap, metadata: {name: dangling, ownerReferences: [{apiVersion: v1, kind: Secret, name: gone, uid: gone}]}}
---
- {kind: Deployment, metadata: {name: background}, delete: Background}
- {kind: Deployment, metadata: {name: foreground}, delete: Foreground}
- {kind: StatefulSet, metadata: {name: orphan}, delete: Orphan}
- kind: ReplicaSet
  metadata: {name: blocked}
  spec:
    selector: {matchLabels: {app: blocked}}
    template:
      metadata: {labels: {app: blocked, version: a}}
      spec: {containers: [{name: main, image: main}]}
- {kind: Pod, metadata: {name: released-0, labels: {app: other}}}
---
- kind: StatefulSet
  metadata: {name: orphan}
  spec:
    selector: {matchLabels: {app: orphan}}
    template:
      metadata: {labels: {app: orphan, version: a}}
      spec: {containers: [{name: main, image: main}]}
- {kind: ReplicaSet, metadata: {name: blocked}, delete: Foreground}
- {kind: StatefulSet, metadata: {name: released}, delete: Background}
---
- {kind: Pod, metadata: {name: blocked-0, finalizers: null}}
