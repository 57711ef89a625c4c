apiVersion: example.dev/v1
kind: Task
metadata:
  name: welcome-credit
  namespace: default
spec:
  command: |
    CREATE TABLE IF NOT EXISTS credits (id serial PRIMARY KEY, amount integer);
    INSERT INTO credits (amount) VALUES (100);
