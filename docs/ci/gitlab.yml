# Crash-tests the controller of this repository with its regressions and 60 runs in each merge
# request, and with all runs and random walks each night. Add a nightly pipeline schedule for that.
#
# It builds and tests what stopgap.yaml describes; `stopgap init` writes that file. If it has
# `install.kustomize`, the job also needs kustomize on PATH.
# Set the project variables STOPGAP_REPOSITORY, a Git URL, and STOPGAP_COMMIT. The first job builds
# Stopgap, and later jobs take it from the cache.
crash-test:
  image: golang:1.27-bookworm
  timeout: 4 hours
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        STOPGAP_LIMIT: --max-runs 60
    - if: $CI_PIPELINE_SOURCE == "schedule"
  variables:
    GOCACHE: $CI_PROJECT_DIR/.cache/go
  cache:
    key: crash-test-$STOPGAP_COMMIT
    when: always
    paths:
      - .cache/
  before_script:
    - |
      if [ ! -f .cache/stopgap.tar.gz ]; then
        source=$(mktemp -d)
        git clone --quiet "$STOPGAP_REPOSITORY" "$source"
        git -C "$source" checkout --quiet "$STOPGAP_COMMIT"
        mkdir -p .cache
        "$source/tools/release/package" .cache/stopgap.tar.gz
      fi
  script:
    - mkdir /opt/stopgap
    - tar -xzf .cache/stopgap.tar.gz --strip-components=1 -C /opt/stopgap
    # Unprivileged containers cannot isolate the network. On a runner that can reach real clusters
    # or cloud services, allow user namespaces instead of passing --allow-host-network.
    - >-
      /opt/stopgap/stopgap try $STOPGAP_LIMIT --allow-host-network
      --json crash-test.json --junit crash-test.xml --html crash-test.html
    - |
      if [ "$CI_PIPELINE_SOURCE" = schedule ]; then
        /opt/stopgap/stopgap try --swarm 1000 --seed "$CI_PIPELINE_IID" --time-budget 45m \
          --allow-host-network
      fi
  artifacts:
    when: always
    reports:
      junit: crash-test.xml
    paths:
      - crash-test.json
      - crash-test.html
      - schedules/
