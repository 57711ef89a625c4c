# Crash-tests the controller of this repository with its regressions and 60 runs in each pull
# request, and with all runs each night.
#
# It builds and tests what stopgap.yaml describes; `stopgap init` writes that file. If it has
# `install`, the job also needs kustomize or Helm on PATH.
# Replace OWNER and COMMIT with those of Stopgap's repository. The first job builds Stopgap, and
# later jobs take it from the cache. Once there is a release, use its tag instead of a commit.
name: crash-test
on:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
permissions:
  contents: read
  security-events: write
jobs:
  crash-test:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'pull_request' && 60 || 180 }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5  # Caches Go build outputs.
        with:
          go-version-file: go.mod
      - uses: OWNER/stopgap@COMMIT
      - run: >
          stopgap try ${{ github.event_name == 'pull_request' && '--max-runs 60' || '' }}
          --json crash-test.json --sarif crash-test.sarif --html crash-test.html
          --summary "$GITHUB_STEP_SUMMARY"
      - uses: github/codeql-action/upload-sarif@v3
        if: always()
        with:
          sarif_file: crash-test.sarif
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: crash-test
          path: |
            crash-test.json
            crash-test.html
            schedules/
