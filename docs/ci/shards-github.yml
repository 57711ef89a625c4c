# Crash-tests the controller of this repository in four shards, then merges their results.
#
# Replace OWNER with the owner of the repository that publishes Stopgap's releases.
name: crash-test
on: pull_request
permissions:
  contents: read
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      # All shards need the same binary.
      - run: go build -trimpath -o bin/manager ./cmd
      - uses: OWNER/stopgap@v0.1.0
      # The report job decides the verdict.
      - run: >
          stopgap try --shard ${{ matrix.shard }}/4 --time-budget 20m
          --crds config/crd/bases --apply config/samples --json shard-${{ matrix.shard }}.json
          -- bin/manager || test $? != 2
      - uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.json
  report:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: OWNER/stopgap@v0.1.0
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          merge-multiple: true
      - run: >
          stopgap merge shard-*.json --html crash-test.html
          --summary "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: crash-test
          path: |
            crash-test.html
            schedules/
