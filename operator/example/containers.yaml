# Leads the runner's containers to the database, which is the campaign's dependency.
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec:
  ports: [{port: 5432}]
---
apiVersion: v1
kind: Secret
metadata: {name: database}
stringData: {url: "postgresql://postgres@postgres/postgres"}
