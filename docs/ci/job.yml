# Runs the whole, nightly campaign in four Pods, then merges their results. A pull request needs only
# one Pod, with `stopgap try --max-runs 60`.
#
#   kubectl apply -f job.yml
#   kubectl wait --for=condition=complete --timeout=2h job/stopgap-shards
#   kubectl patch job/stopgap-merge --patch '{"spec": {"suspend": false}}'
#   kubectl logs --follow job/stopgap-merge
#
# stopgap-merge succeeds only if the campaign passes. The reports stay on the volume; use a new one
# for each campaign. Your image needs a shell, the archive from `tools/release/package` on PATH, and
# your controller and manifests in /project.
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
# An unprivileged Pod cannot create a network namespace, so the controller shares the Pod's. This
# policy and the lack of a token keep it away from your cluster.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: stopgap
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: stopgap
  policyTypes: [Ingress, Egress]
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
    metadata:
      labels:
        app.kubernetes.io/name: stopgap
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: shard
          image: registry.example/my-operator-test
          workingDir: /project
          # The merge decides the verdict. A shard fails, and is retried, only if it cannot run.
          command:
            - sh
            - -c
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              stopgap try --shard $shard/4 --time-budget 1h --json /results/shard-$shard.json \
                --schedule-dir /tmp/schedules --allow-host-network \
                --crds config/crd --apply config/samples -- bin/manager
              case $? in 1 | 3) test -s /results/shard-$shard.json ;; *) false ;; esac
          resources:
            requests:
              cpu: "1"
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
          image: registry.example/my-operator-test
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
