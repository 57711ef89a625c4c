# Its Apply fails, because the table has two equal rows.
apiVersion: v1
kind: ConfigMap
metadata: {name: shop, namespace: app}
immutable: true
data:
  schema: |
    CREATE TABLE credits (amount INTEGER);
    CREATE UNIQUE INDEX credits_amount ON credits (amount);
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahSchema
metadata: {name: shop, namespace: app}
spec:
  interval: 24h
  policy: {apply: Always}
  execution: {failureRetryInterval: 1h}
  target: {engine: PostgreSQL, coordinationKey: shop, urlFrom: {name: db, key: shop}}
  desired:
    configMap: {name: shop, items: [{key: schema, path: schema.sql}]}
