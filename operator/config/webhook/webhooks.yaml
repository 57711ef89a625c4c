# See docs/lifecycle/objects.md#webhooks. Every webhook fails closed, so each selects only the
# requests that it can reject or change. Other workloads do not depend on the manager.
apiVersion: v1
kind: Service
metadata: {name: ptah-operator, namespace: ptah-system}
spec:
  selector: {app.kubernetes.io/name: ptah-operator}
  ports:
    - {name: webhook, port: 443, targetPort: 9443}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: ptah-operator}
webhooks:
  - name: identity.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /mutate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - apiGroups: [operator.ptah.run]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [ptahmigrations]
      - apiGroups: [operator.ptah.run]
        apiVersions: [v1alpha1]
        operations: [CREATE]
        resources: [ptahschemaapprovals, ptahmigrationapprovals, ptahmigrationrunacknowledgments]
    reinvocationPolicy: IfNeeded
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: ptah-operator}
webhooks:
  - name: records.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /validate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - apiGroups: [operator.ptah.run]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [ptahschemaplans, ptahschemaplanchunks, ptahmigrationplans]
      - apiGroups: [operator.ptah.run]
        apiVersions: [v1alpha1]
        operations: [UPDATE]
        resources: [ptahschemaapprovals, ptahmigrationapprovals, ptahmigrationrunacknowledgments]
  - name: status.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /validate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - apiGroups: [operator.ptah.run]
        apiVersions: [v1alpha1]
        operations: [UPDATE]
        resources: ["*/status"]
    matchConditions:
      - name: not-manager
        expression: request.userInfo.username != 'system:serviceaccount:ptah-system:ptah-operator'
  - name: controller-write.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /validate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs]}
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}
    matchConditions:
      # The label keeps creates checked if an overlay renames the account but not this expression.
      - name: manager
        expression: >-
          request.userInfo.username == 'system:serviceaccount:ptah-system:ptah-operator' ||
          request.operation == 'CREATE' &&
          object.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'ptah-operator'
  - name: job-deletion.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /validate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - {apiGroups: [batch], apiVersions: [v1], operations: [DELETE], resources: [jobs]}
    objectSelector:
      matchLabels: {operator.ptah.run/operation: apply}
  - name: pod-intent.operator.ptah.run
    clientConfig:
      service: {name: ptah-operator, namespace: ptah-system, path: /validate}
    admissionReviewVersions: [v1]
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    objectSelector:
      matchLabels: {app.kubernetes.io/managed-by: ptah-operator}
