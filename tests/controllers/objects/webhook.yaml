apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: apps}
webhooks:
  - name: apps.example.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig:
      service: {name: webhook, namespace: shop}
    rules:
      - {apiGroups: [example.dev], apiVersions: [v1], operations: [CREATE], resources: [apps]}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec:
  ports: [{port: 6379}]
