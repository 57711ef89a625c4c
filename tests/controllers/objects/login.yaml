apiVersion: v1
kind: Secret
metadata: {name: login, namespace: shop}
stringData: {user: example}
