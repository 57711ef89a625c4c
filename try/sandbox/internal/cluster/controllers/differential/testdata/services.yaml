- kind: StatefulSet
  metadata: {name: web}
  spec:
    replicas: 2
    serviceName: headless
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web, version: a}}
      spec: {containers: [{name: main, image: main, ports: [{name: http, containerPort: 8080}]}]}
- {kind: Pod, metadata: {name: broken, labels: {app: web, fails: always}}, spec: {containers: [{name: main, image: main}]}}
- {kind: Service, metadata: {name: web, labels: {team: blue}}, spec: {selector: {app: web}, ports: [{port: 80}]}}
- {kind: Service, metadata: {name: named}, spec: {selector: {version: a}, ports: [{port: 80, targetPort: http}]}}
- {kind: Service, metadata: {name: headless}, spec: {selector: {app: web}, clusterIP: None, publishNotReadyAddresses: true}}
- {kind: Service, metadata: {name: empty}, spec: {selector: {app: none}, ports: [{port: 80}]}}
---
- {kind: StatefulSet, metadata: {name: web}, spec: {replicas: 1}}
- {kind: Service, metadata: {name: web, labels: {team: null}}}
---
- {kind: Service, metadata: {name: web}, delete: Background}
