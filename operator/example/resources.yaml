# Two resources that share one database. Both wait for an approval.
apiVersion: operator.ptah.run/v1alpha1
kind: PtahMigration
metadata: {name: orders}
spec:
  target:
    engine: PostgreSQL
    coordinationKey: shop
    sharedRealm: true
    urlFrom: {name: database, key: url}
  artifact:
    ociRef: oci://orders:v1
    verificationPolicyFrom: {name: verification, key: policy}
  interval: 24h
  execution:
    activeDeadlineSeconds: 60
    resources: {limits: {cpu: 500m}}
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahSchema
metadata: {name: customers}
spec:
  target:
    engine: PostgreSQL
    coordinationKey: shop
    sharedRealm: true
    urlFrom: {name: database, key: url}
  desired:
    ociRef: oci://customers:v1
    verificationPolicyFrom: {name: verification, key: policy}
  policy:
    exclude: [orders]
  interval: 24h
  execution:
    activeDeadlineSeconds: 60
