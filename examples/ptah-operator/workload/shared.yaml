# A migration and a schema take turns on one database. Neither waits for an approval, so they race.
apiVersion: v1
kind: ConfigMap
metadata: {name: shop, namespace: app}
immutable: true
data:
  up: INSERT INTO credits VALUES (100);
  down: DELETE FROM credits;
  schema: CREATE TABLE customers (id INTEGER PRIMARY KEY);
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahMigration
metadata: {name: shop, namespace: app}
spec:
  interval: 24h
  policy: {apply: Always}
  target: {engine: PostgreSQL, coordinationKey: shop, sharedRealm: true, urlFrom: {name: db, key: shop}}
  artifact:
    configMap:
      name: shop
      items:
        - {key: up, path: 0000000001_credit.up.sql}
        - {key: down, path: 0000000001_credit.down.sql}
---
apiVersion: operator.ptah.run/v1alpha1
kind: PtahSchema
metadata: {name: shop, namespace: app}
spec:
  interval: 24h
  policy: {apply: Always, exclude: [credits, 'schema_migrations*', 'ptah_*']}
  target: {engine: PostgreSQL, coordinationKey: shop, sharedRealm: true, urlFrom: {name: db, key: shop}}
  desired:
    configMap: {name: shop, items: [{key: schema, path: schema.sql}]}
