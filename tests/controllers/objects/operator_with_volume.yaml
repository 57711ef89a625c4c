apiVersion: apps/v1
kind: StatefulSet
metadata: {name: operator, namespace: default}
spec:
  selector: {matchLabels: {app: operator}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      containers:
        - name: manager
          image: example.com/operator
          volumeMounts: [{name: data, mountPath: /data}]
