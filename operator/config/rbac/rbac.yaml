# The manager's identity and permissions. It cannot read Secrets, delete anything or approve a plan.
apiVersion: v1
kind: Namespace
metadata: {name: ptah-system}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: ptah-operator, namespace: ptah-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ptah-operator}
rules:
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemas, ptahmigrations]
    verbs: [get, list, watch, patch]
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemaapprovals, ptahmigrationapprovals, ptahmigrationrunacknowledgments]
    verbs: [get, list, watch]
  - apiGroups: [operator.ptah.run]
    resources:
      - ptahschemas/status
      - ptahmigrations/status
      - ptahschemaapprovals/status
      - ptahmigrationapprovals/status
      - ptahmigrationrunacknowledgments/status
    verbs: [patch]
  - apiGroups: [operator.ptah.run]
    resources: [ptahrealms]
    verbs: [list, watch]
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemaplans, ptahmigrationplans]
    verbs: [get, list, create]
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemaplans/status]
    verbs: [update]
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemaplanchunks]
    verbs: [get, create]
  # For blockOwnerDeletion, where OwnerReferencesPermissionEnforcement is enabled.
  - apiGroups: [operator.ptah.run]
    resources: [ptahschemas/finalizers, ptahmigrations/finalizers, ptahschemaplans/finalizers]
    verbs: [update]
  # For the check at start-up that no CRD would drop a field.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - ptahschemas.operator.ptah.run
      - ptahmigrations.operator.ptah.run
      - ptahschemaplans.operator.ptah.run
      - ptahschemaplanchunks.operator.ptah.run
      - ptahmigrationplans.operator.ptah.run
      - ptahschemaapprovals.operator.ptah.run
      - ptahmigrationapprovals.operator.ptah.run
      - ptahrealms.operator.ptah.run
      - ptahmigrationrunacknowledgments.operator.ptah.run
    verbs: [get]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create]
  - apiGroups: [""]
    resources: [pods, limitranges]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/log, serviceaccounts]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [node.k8s.io]
    resources: [runtimeclasses]
    verbs: [get]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ptah-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ptah-operator}
subjects:
  - {kind: ServiceAccount, name: ptah-operator, namespace: ptah-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: ptah-operator, namespace: ptah-system}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: ptah-operator, namespace: ptah-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: ptah-operator}
subjects:
  - {kind: ServiceAccount, name: ptah-operator, namespace: ptah-system}
