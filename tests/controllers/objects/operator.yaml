apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: shop}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      volumes: [{name: scratch, emptyDir: {}}]
      containers:
        - name: manager
          image: example.com/operator
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SCRATCH, value: /tmp}
          volumeMounts: [{name: scratch, mountPath: /tmp}]
