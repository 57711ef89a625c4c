# Crash-tests the controller of this repository in each merge request.
#
# Set the project variable STOPGAP_ARCHIVE to the URL of an archive from `./stopgap package`.
crash-test:
  image: golang:1.26
  timeout: 15 minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GOCACHE: $CI_PROJECT_DIR/.cache/go
  cache:
    key: go
    paths:
      - .cache/go
  script:
    - go build -o bin/manager ./cmd
    - mkdir /opt/stopgap
    - curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz --strip-components=1 -C /opt/stopgap
    # Unprivileged containers cannot isolate the network. On a runner that can reach real clusters
    # or cloud services, allow user namespaces instead of passing --allow-host-network.
    - >-
      /opt/stopgap/stopgap try
      --crds config/crd/bases --apply config/samples
      --env ENABLE_WEBHOOKS=false --allow-host-network
      --then-apply test/changed.yaml --then-delete Example/default/example-sample
      --json crash-test.json --junit crash-test.xml --html crash-test.html -- bin/manager
  artifacts:
    when: always
    reports:
      junit: crash-test.xml
    paths:
      - crash-test.json
      - crash-test.html
      - schedules/
