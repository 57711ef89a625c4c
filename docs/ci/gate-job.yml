# Runs the gate in four Pods, then merges their results. For random walks, add `--swarm N --seed S`.
#
#   kubectl apply -f gate-job.yml
#   kubectl wait --for=condition=complete --timeout=2h job/stopgap-shards
#   kubectl patch job/stopgap-merge --patch '{"spec": {"suspend": false}}'
#   kubectl logs --follow job/stopgap-merge
#
# stopgap-merge succeeds only if the gate passes. The reports stay on the volume; use a new one for
# each run. Your image needs a shell, and the archive from `tools/release/package` on PATH. Build the
# archive from the revision that you want to check.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: stopgap-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: stopgap-shards
spec:
  completionMode: Indexed
  completions: 4  # Also the N of --shard.
  parallelism: 4
  backoffLimitPerIndex: 2
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: shard
          image: registry.example/stopgap
          workingDir: /results
          # The merge decides the verdict. A shard fails, and is retried, only if it cannot run.
          command:
            - sh
            - -c
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              stopgap gate --shard $shard/4 --json shard-$shard.json --schedule-dir /tmp/schedules ||
                test -s shard-$shard.json
          resources:
            requests:
              cpu: "2"
              memory: 2Gi
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: stopgap-results
---
apiVersion: batch/v1
kind: Job
metadata:
  name: stopgap-merge
spec:
  suspend: true
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: merge
          image: registry.example/stopgap
          workingDir: /results
          command:
            - sh
            - -c
            - stopgap merge shard-*.json --json result.json --html result.html
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: stopgap-results
