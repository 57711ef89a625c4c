# For a controller that runs with PRODUCTION=1.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: tasks
webhooks:
  - name: tasks.example.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig:
      service: {name: webhook, namespace: default, path: /admit}
    rules:
      - apiGroups: [example.dev, batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [tasks, tasks/status, jobs]
