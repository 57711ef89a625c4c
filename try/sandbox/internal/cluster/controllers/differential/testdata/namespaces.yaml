- kind: Deployment
  metadata: {name: content}
  spec:
    selector: {matchLabels: {app: content}}
    template:
      metadata: {labels: {app: content, version: a}}
      spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: main}]}
- {kind: ConfigMap, metadata: {name: held, finalizers: [example.dev/hold]}}
---
- {kind: Namespace, metadata: {name: namespaces}, delete: Background}
---
- {kind: ConfigMap, metadata: {name: held, finalizers: null}}
