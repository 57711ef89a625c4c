apiVersion: apps/v1
kind: Deployment
metadata: {name: ptah-operator, namespace: ptah-system}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: ptah-operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ptah-operator}
    spec:
      serviceAccountName: ptah-operator
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: manager
          image: ptah-manager
          args:
            - --executor-image=$(EXECUTOR_IMAGE)
            - --runner-image=$(RUNNER_IMAGE)
            - --controller-image=$(CONTROLLER_IMAGE)
            - --namespace=$(POD_NAMESPACE)
            - --webhook-address=$(POD_IP):9443
            - --webhook-cert-dir=/etc/webhook
            - --http-address=$(POD_IP):8081
          envFrom:
            - configMapRef: {name: ptah-operator}
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: webhook, containerPort: 9443}
            - {name: http, containerPort: 8081}
          startupProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, failureThreshold: 150}
          livenessProbe: {httpGet: {path: /healthz, port: http}}
          readinessProbe: {httpGet: {path: /readyz, port: http}}
          resources:
            requests: {cpu: 50m, memory: 100Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: certificate, mountPath: /etc/webhook, readOnly: true}
      volumes:
        - {name: certificate, secret: {secretName: ptah-operator-tls}}
