# What a manager needs in addition if migrations upload their results (docs/lifecycle/uploads.md).
# The default installation leaves this directory out.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ptah-operator-upload}
rules:
  - apiGroups: [operator.ptah.run]
    resources: [ptahresultrecords]
    verbs: [get, list, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ptah-operator-upload}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ptah-operator-upload}
subjects:
  - {kind: ServiceAccount, name: ptah-operator, namespace: ptah-system}
