# Crash-tests the controller of this repository in four shards, then merges their results.
#
# Set the repository variable STOPGAP_ARCHIVE to the URL of an archive from `./stopgap package`.
name: crash-test
on: pull_request
permissions:
  contents: read
env:
  STOPGAP_ARCHIVE: ${{ vars.STOPGAP_ARCHIVE }}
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
      - run: curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz
      # The report job decides the verdict. Only root can create network namespaces on this runner.
      - run: >
          sudo stopgap-linux-x86-64/stopgap try --shard ${{ matrix.shard }}/4 --time-budget 20m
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
      - run: curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          merge-multiple: true
      - run: >
          stopgap-linux-x86-64/stopgap merge shard-*.json --html crash-test.html
          --summary "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: crash-test
          path: |
            crash-test.html
            schedules/
