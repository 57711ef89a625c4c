- kind: Deployment
  metadata: {name: rolling}
  spec:
    replicas: 2
    selector: {matchLabels: {app: rolling}}
    template:
      metadata: {labels: {app: rolling, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Deployment
  metadata: {name: recreated}
  spec:
    strategy: {type: Recreate}
    revisionHistoryLimit: 0
    selector: {matchLabels: {app: recreated}}
    template:
      metadata: {labels: {app: recreated, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Deployment
  metadata: {name: stuck}
  spec:
    replicas: 4
    selector: {matchLabels: {app: stuck}}
    template:
      metadata: {labels: {app: stuck, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Deployment
  metadata: {name: paused}
  spec:
    selector: {matchLabels: {app: paused}}
    template:
      metadata: {labels: {app: paused, version: a}}
      spec: {containers: [{name: main, image: main}]}
- kind: Deployment
  metadata: {name: slow}
  spec:
    minReadySeconds: 500
    selector: {matchLabels: {app: slow}}
    template:
      metadata: {labels: {app: slow, version: a}}
      spec: {containers: [{name: main, image: main}]}
---
- {kind: Deployment, metadata: {name: rolling}, spec: {template: {metadata: {labels: {version: b}}}}}
- {kind: Deployment, metadata: {name: recreated}, spec: {template: {metadata: {labels: {version: b}}}}}
- {kind: Deployment, metadata: {name: stuck}, spec: {template: {metadata: {labels: {version: b, fails: always}}}}}
- {kind: Deployment, metadata: {name: paused}, spec: {paused: true}}
---
- {kind: Deployment, metadata: {name: rolling}, spec: {replicas: 3}}
- {kind: Deployment, metadata: {name: recreated}, spec: {replicas: 0}}
- {kind: Deployment, metadata: {name: stuck}, spec: {template: {metadata: {labels: {version: c, fails: null}}}}}
- {kind: Deployment, metadata: {name: paused}, spec: {template: {metadata: {labels: {version: b}}}}}
- {kind: Deployment, metadata: {name: paused}, spec: {replicas: 2}}
---
- {kind: Deployment, metadata: {name: rolling}, spec: {template: {metadata: {labels: {version: a}}}}}
- {kind: Deployment, metadata: {name: paused}, spec: {paused: false}}
