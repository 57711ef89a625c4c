# The objects that both resources need. The LimitRange makes admission modify their Pods.
apiVersion: v1
kind: Secret
metadata: {name: database}
stringData: {url: "postgresql://postgres@/postgres"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: verification}
immutable: true
data: {policy: digest}
---
apiVersion: v1
kind: LimitRange
metadata: {name: containers}
spec:
  limits: [{type: Container, default: {memory: 256Mi}}]
