# Runs the gate on each merge request in four shards, then merges their reports. Build outputs and
# scenario results are cached between runs. For a run without a fault bound, set GATE_FLAGS to
# --exhaustive in a pipeline schedule.
stages:
  - explore
  - report

.on-debian:
  image: debian:12
  before_script:
    - apt-get update && apt-get install --yes git ca-certificates
  cache:
    key: gate
    paths:
      - .stopgap
      - .cache/bazel
  variables:
    # Puts Bazel's outputs inside the cached directory.
    XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache

explore:
  extends: .on-debian
  stage: explore
  parallel: 4
  timeout: 180 minutes
  script:
    # The report job decides the verdict. A shard fails only if it cannot run.
    - >-
      ./stopgap gate --shard $CI_NODE_INDEX/$CI_NODE_TOTAL --cache-dir .stopgap/results
      $GATE_FLAGS --json shard-$CI_NODE_INDEX.json || test $? != 2
  artifacts:
    paths:
      - shard-*.json

report:
  extends: .on-debian
  stage: report
  timeout: 30 minutes
  script:
    - ./stopgap merge shard-*.json --json gate.json --junit gate.xml --html gate.html
  artifacts:
    when: always
    reports:
      junit: gate.xml
    paths:
      - gate.json
      - gate.html
      - schedules/
