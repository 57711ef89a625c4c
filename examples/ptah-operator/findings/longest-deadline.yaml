# The CRD allows up to 86400 seconds.
apiVersion: v1
kind: ConfigMap
metadata: {name: shop, namespace: app}
immutable: true
data:
  up: INSERT INTO credits VALUES (100);
  down: DELETE FROM credits;
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahMigration
metadata: {name: shop, namespace: app}
spec:
  interval: 24h
  policy: {apply: Always}
  execution: {activeDeadlineSeconds: 86341}
  target: {engine: PostgreSQL, coordinationKey: shop, urlFrom: {name: db, key: shop}}
  artifact:
    configMap:
      name: shop
      items:
        - {key: up, path: 0000000001_credit.up.sql}
        - {key: down, path: 0000000001_credit.down.sql}
