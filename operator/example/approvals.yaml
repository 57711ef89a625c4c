# An approval names a plan that exists only at run time, so `try` fills in these values.
apiVersion: operator.ptah.run/v1alpha1
kind: PtahMigrationApproval
metadata: {name: orders}
spec:
  migrationRef:
    name: orders
    uid: '${cel: objects.filter(o, o.kind == "PtahMigration")[0].metadata.uid}'
  planRef:
    name: '${cel: objects.filter(o, o.kind == "PtahMigration")[0].status.plan.name}'
    uid: '${cel: objects.filter(o, o.kind == "PtahMigration")[0].status.plan.uid}'
  planFingerprint: >-
    ${cel: objects.filter(o, o.metadata.uid ==
    objects.filter(o, o.kind == "PtahMigration")[0].status.plan.uid)[0].spec.fingerprint}
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahSchemaApproval
metadata: {name: customers}
spec:
  schemaRef:
    name: customers
    uid: '${cel: objects.filter(o, o.kind == "PtahSchema")[0].metadata.uid}'
  planRef:
    name: '${cel: objects.filter(o, o.kind == "PtahSchema")[0].status.plan.name}'
    uid: '${cel: objects.filter(o, o.kind == "PtahSchema")[0].status.plan.uid}'
  planFingerprint: >-
    ${cel: objects.filter(o, o.metadata.uid ==
    objects.filter(o, o.kind == "PtahSchema")[0].status.plan.uid)[0].spec.fingerprint}
