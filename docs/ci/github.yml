# Crash-tests the controller of this repository with its regressions and 60 runs in each pull
# request, and with all runs and random walks each night.
#
# It builds and tests what stopgap.yaml describes; `stopgap init` writes that file. If it has
# `install.kustomize`, the job also needs kustomize on PATH.
# Replace OWNER and COMMIT with those of Stopgap's repository. The first job builds Stopgap, and
# later jobs take it from the cache. Once there is a release, use its tag instead of a commit.
name: crash-test
on:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
permissions:
  contents: read
  # Only for the upload of SARIF. A private repository needs both.
  security-events: write
  actions: read
jobs:
  crash-test:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'pull_request' && 60 || 240 }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7  # Caches Go build outputs.
        with:
          go-version-file: go.mod
      - uses: OWNER/stopgap@COMMIT
      - run: >
          stopgap try ${{ github.event_name == 'pull_request' && '--max-runs 60' || '' }}
          --json crash-test.json --sarif crash-test.sarif --html crash-test.html
          --summary "$GITHUB_STEP_SUMMARY"
      - if: ${{ !cancelled() && github.event_name == 'schedule' }}
        run: >
          stopgap try --swarm 1000 --seed "$GITHUB_RUN_NUMBER" --time-budget 45m
          --summary "$GITHUB_STEP_SUMMARY"
      # A private repository accepts SARIF only with GitHub Code Security. If you have that, delete
      # the second condition. The job's annotations and its summary need no upload.
      - uses: github/codeql-action/upload-sarif@v4
        if: ${{ !cancelled() && github.event.repository.visibility == 'public' && hashFiles('crash-test.sarif') != '' }}
        with:
          sarif_file: crash-test.sarif
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: crash-test
          path: |
            crash-test.json
            crash-test.html
            schedules/
