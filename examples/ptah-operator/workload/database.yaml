# A Service without a selector leads to the PostgreSQL of stopgap.yaml, which accepts any password.
apiVersion: v1
kind: Service
metadata: {name: db, namespace: app}
spec: {ports: [{port: 5432}]}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: app}
stringData:
  shop: postgres://postgres:unused@db.app.svc:5432/shop?sslmode=disable
  crm: postgres://postgres:unused@db.app.svc:5432/crm?sslmode=disable
