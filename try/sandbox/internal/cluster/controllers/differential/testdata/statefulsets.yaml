- kind: StatefulSet
  metadata: {name: kept}
  spec:
    replicas: 2
    serviceName: kept
    volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
    selector: {matchLabels: {app: kept}}
    template:
      metadata: {labels: {app: kept, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: purged}
  spec:
    replicas: 2
    podManagementPolicy: Parallel
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
    volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
    selector: {matchLabels: {app: purged}}
    template:
      metadata: {labels: {app: purged, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: canary}
  spec:
    replicas: 2
    updateStrategy: {rollingUpdate: {partition: 1}}
    selector: {matchLabels: {app: canary}}
    template:
      metadata: {labels: {app: canary, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: manual}
  spec:
    updateStrategy: {type: OnDelete}
    selector: {matchLabels: {app: manual}}
    template:
      metadata: {labels: {app: manual, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: StatefulSet
  metadata: {name: unready}
  spec:
    replicas: 2
    minReadySeconds: 500
    selector: {matchLabels: {app: unready}}
    template:
      metadata: {labels: {app: unready, version: a}}
      spec: {containers: [{name: main, image: main}]}
---
- {kind: StatefulSet, metadata: {name: kept}, spec: {template: {metadata: {labels: {version: b}}}}}
- {kind: StatefulSet, metadata: {name: purged}, spec: {replicas: 1}}
- {kind: StatefulSet, metadata: {name: canary}, spec: {template: {metadata: {labels: {version: b}}}}}
- {kind: StatefulSet, metadata: {name: manual}, spec: {template: {metadata: {labels: {version: b}}}}}
---
- {kind: StatefulSet, metadata: {name: kept}, spec: {replicas: 1}}
- {kind: StatefulSet, metadata: {name: purged}, delete: Background}
- {kind: Pod, metadata: {name: canary-0}, delete: Background}
- {kind: Pod, metadata: {name: manual-0}, delete: Background}
---
- {kind: StatefulSet, metadata: {name: kept}, delete: Background}
