apiVersion: example.dev/v1
kind: Task
metadata:
  name: backup
  namespace: default
spec:
  command: save --all
