# Runs the exhaustive gate in four Pods, then merges their results:
#
#   kubectl apply -f gate-job.yml
#   kubectl wait --for=condition=complete --timeout=6h job/gate-shards
#   kubectl patch job/gate-merge --patch '{"spec": {"suspend": false}}'
#   kubectl logs --follow job/gate-merge
#
# gate-merge succeeds only if the gate passes. The reports stay on the volume; use a new one for
# each run. Your image needs a checkout in /project in which `./stopgap --version` has run.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: gate-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: gate-shards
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
          image: registry.example/stopgap-checkout
          workingDir: /project
          # The merge decides the verdict. A shard fails, and is retried, only if it cannot run.
          command:
            - sh
            - -c
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              ./stopgap gate --exhaustive --shard $shard/4 --json /results/shard-$shard.json \
                --schedule-dir /tmp/schedules
              case $? in 0 | 1 | 3 | 4) test -s /results/shard-$shard.json ;; *) false ;; esac
          resources:
            requests:
              cpu: "2"
              memory: 8Gi
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: gate-results
---
apiVersion: batch/v1
kind: Job
metadata:
  name: gate-merge
spec:
  suspend: true
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: merge
          image: registry.example/stopgap-checkout
          workingDir: /results
          command:
            - sh
            - -c
            - /project/stopgap merge shard-*.json --json result.json --html result.html
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: gate-results
