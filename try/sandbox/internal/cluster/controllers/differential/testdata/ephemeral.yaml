- kind: PersistentVolumeClaim
  metadata: {name: taken-scratch}
  spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- kind: Pod
  metadata: {name: background}
  spec: &pod
    containers: [{name: main, image: main}]
    volumes:
      - name: scratch
        ephemeral: {volumeClaimTemplate: {metadata: {labels: {a: b}, annotations: {c: d}}, spec: *claim}}
- {kind: Pod, metadata: {name: foreground}, spec: *pod}
- {kind: Pod, metadata: {name: taken}, spec: *pod}
---
- {kind: PersistentVolumeClaim, metadata: {name: background-scratch}, delete: Background}
- {kind: Pod, metadata: {name: foreground}, delete: Foreground}
---
- {kind: Pod, metadata: {name: background}, delete: Background}
- {kind: Pod, metadata: {name: taken}, delete: Background}
