# Crash-tests the controller of this repository with its regressions and 60 runs in each merge
# request, and with all runs each night. Add a nightly pipeline schedule to the project for that.
#
# It builds and tests what stopgap.yaml describes; `stopgap init` writes that file. If it has
# `install`, the job also needs kustomize or Helm on PATH.
# Set the project variable STOPGAP_ARCHIVE to the URL of an archive from `tools/package`.
crash-test:
  image: golang:1.26
  timeout: 3 hours
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        STOPGAP_LIMIT: --max-runs 60
    - if: $CI_PIPELINE_SOURCE == "schedule"
  variables:
    GOCACHE: $CI_PROJECT_DIR/.cache/go
  cache:
    key: go
    paths:
      - .cache/go
  script:
    - mkdir /opt/stopgap
    - curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz --strip-components=1 -C /opt/stopgap
    # Unprivileged containers cannot isolate the network. On a runner that can reach real clusters
    # or cloud services, allow user namespaces instead of passing --allow-host-network.
    - >-
      /opt/stopgap/stopgap try $STOPGAP_LIMIT --allow-host-network
      --json crash-test.json --junit crash-test.xml --html crash-test.html
  artifacts:
    when: always
    reports:
      junit: crash-test.xml
    paths:
      - crash-test.json
      - crash-test.html
      - schedules/
