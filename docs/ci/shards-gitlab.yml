# Crash-tests the controller of this repository in four shards, then merges their results.
#
# Set the project variable STOPGAP_ARCHIVE to the URL of an archive from `./stopgap package`.
stages:
  - shard
  - report

default:
  image: golang:1.26
  before_script:
    - mkdir /opt/stopgap
    - curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz --strip-components=1 -C /opt/stopgap

shard:
  stage: shard
  parallel: 4
  timeout: 30 minutes
  script:
    # All shards need the same binary.
    - go build -trimpath -o bin/manager ./cmd
    # The report job decides the verdict. For --allow-host-network, see gitlab.yml.
    - >-
      /opt/stopgap/stopgap try --shard $CI_NODE_INDEX/$CI_NODE_TOTAL --time-budget 20m
      --crds config/crd/bases --apply config/samples --allow-host-network
      --json shard-$CI_NODE_INDEX.json -- bin/manager || test $? != 2
  artifacts:
    paths:
      - shard-*.json

report:
  stage: report
  timeout: 10 minutes
  script:
    - /opt/stopgap/stopgap merge shard-*.json --junit crash-test.xml --html crash-test.html
  artifacts:
    when: always
    reports:
      junit: crash-test.xml
    paths:
      - crash-test.html
      - schedules/
