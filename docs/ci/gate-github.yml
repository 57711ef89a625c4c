# Runs the gate on each pull request in four shards, then merges their reports. Build outputs and
# scenario results are cached between runs. A weekly run has no fault bound.
name: gate
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "0 3 * * 0"
permissions:
  contents: read
  security-events: write
jobs:
  explore:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates
      - uses: actions/checkout@v4
      - uses: actions/cache@v4
        with:
          path: |
            .stopgap
            /root/.cache/bazel
          key: gate-${{ matrix.shard }}-${{ github.sha }}
          restore-keys: gate-${{ matrix.shard }}-
      # The report job decides the verdict. A shard fails only if it cannot run.
      - run: >
          ./stopgap gate --shard ${{ matrix.shard }}/4 --cache-dir .stopgap/results
          ${{ github.event_name == 'schedule' && '--exhaustive' || '' }}
          --json shard-${{ matrix.shard }}.json || test $? != 2
      - uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.json
  report:
    needs: explore
    if: always()
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 30
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates
      - uses: actions/checkout@v4
      - uses: actions/cache@v4
        with:
          path: |
            .stopgap
            /root/.cache/bazel
          key: report-build-${{ github.sha }}
          restore-keys: |
            report-build-
            gate-1-
      - uses: actions/cache/restore@v4
        with:
          path: main.json
          key: report-${{ github.event.pull_request.base.sha }}
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          merge-multiple: true
      - run: >
          ./stopgap merge shard-*.json --json gate.json --junit gate.xml --sarif gate.sarif
          --html gate.html --summary "$GITHUB_STEP_SUMMARY"
      - if: always() && hashFiles('main.json') != ''
        run: ./stopgap report compare main.json gate.json >> "$GITHUB_STEP_SUMMARY"
      - uses: github/codeql-action/upload-sarif@v3
        if: always()
        with:
          sarif_file: gate.sarif
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: gate
          path: |
            gate.json
            gate.xml
            gate.html
            schedules/
      - if: github.event_name == 'push'
        run: cp gate.json main.json
      - uses: actions/cache/save@v4
        if: github.event_name == 'push'
        with:
          path: main.json
          key: report-${{ github.sha }}
