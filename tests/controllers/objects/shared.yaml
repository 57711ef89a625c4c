apiVersion: v1
kind: ServiceAccount
metadata: {name: shared, namespace: shop}
imagePullSecrets: [{name: base}]
---
apiVersion: v1
kind: Node
metadata: {name: worker}
spec: {taints: [{key: dedicated, effect: NoSchedule}]}
