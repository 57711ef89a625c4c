# The test runs in real time, so an old lastScheduleTime and a new schedule make the ticks due.
- kind: CronJob
  metadata: {name: history}
  spec:
    schedule: &leap 0 0 29 2 *
    timeZone: Asia/Tokyo
    successfulJobsHistoryLimit: 1
    jobTemplate: &ends
      metadata: {labels: {a: b}, annotations: {c: d}}
      spec: {template: {spec: &pod {restartPolicy: Never, containers: [{name: main, image: main}]}}}
  status: &overdue {lastScheduleTime: "2016-06-01T00:00:00Z"}
- kind: CronJob
  metadata: {name: allows}
  spec: {schedule: *leap, jobTemplate: &stays {spec: {suspend: true, template: {spec: *pod}}}}
  status: *overdue
- kind: CronJob
  metadata: {name: fails}
  spec:
    schedule: *leap
    failedJobsHistoryLimit: 0
    jobTemplate: {spec: {backoffLimit: 0, template: {metadata: {labels: {fails: always}}, spec: *pod}}}
  status: *overdue
- {kind: CronJob, metadata: {name: forbids}, spec: {schedule: *leap, concurrencyPolicy: Forbid, jobTemplate: *stays}, status: *overdue}
- {kind: CronJob, metadata: {name: replaces}, spec: {schedule: *leap, concurrencyPolicy: Replace, jobTemplate: *stays}, status: *overdue}
- {kind: CronJob, metadata: {name: suspended}, spec: {schedule: *leap, suspend: true, jobTemplate: *ends}, status: *overdue}
- {kind: CronJob, metadata: {name: late}, spec: {schedule: *leap, startingDeadlineSeconds: 10, jobTemplate: *ends}, status: *overdue}
- {kind: CronJob, metadata: {name: never}, spec: {schedule: 0 0 30 2 *, jobTemplate: *ends}, status: *overdue}
---
# After a new schedule, the real controller waits for the next tick, unless the CronJob changes again.
- {kind: CronJob, metadata: {name: history}, spec: &later {schedule: 1 0 29 2 *, suspend: true}}
- {kind: CronJob, metadata: {name: allows}, spec: *later}
- {kind: CronJob, metadata: {name: forbids}, spec: *later}
- {kind: CronJob, metadata: {name: replaces}, spec: *later}
---
- {kind: CronJob, metadata: {name: history}, spec: {suspend: false}}
- {kind: CronJob, metadata: {name: forbids}, spec: {suspend: false}}
- {kind: CronJob, metadata: {name: replaces}, spec: {suspend: false}}
- {kind: CronJob, metadata: {name: allows}, spec: {suspend: false}}
- {kind: CronJob, metadata: {name: suspended}, spec: {suspend: false}}
---
- {kind: CronJob, metadata: {name: history}, delete: Background}
