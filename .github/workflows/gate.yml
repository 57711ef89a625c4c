# Builds the gate once, runs it as a matrix of shards, and merges their results into one verdict,
# with a summary and annotations. The other workflows call it.
name: gate
on:
  workflow_call:
    inputs:
      name:
        description: Tells the artifacts of several calls apart
        type: string
        required: true
      flags:
        description: Further flags of `stopgap gate`
        type: string
        default: ""
      shards:
        description: The numbers from 1 to N, in JSON
        type: string
        default: "[1, 2, 3, 4]"
permissions:
  contents: read
env:
  STOPGAP_CALLED: ./stopgap  # For the commands in the report.
jobs:
  # `merge` requires that all shards have run the same binary.
  build:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates
      - uses: actions/checkout@v7
      - run: tools/install build
      - run: tools/bazel build --config=ci //gate/cli:stopgap-gate_anywhere
      - run: cp bazel-bin/gate/cli/stopgap-gate_anywhere stopgap-gate
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.name }}-program
          path: stopgap-gate
          retention-days: 1
  shard:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(inputs.shards) }}
    runs-on: ubuntu-latest
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: ${{ inputs.name }}-program
      # The merge decides the verdict. A shard fails only if it leaves no result.
      - id: search
        env:
          FLAGS: ${{ inputs.flags }}
          SHARD: ${{ matrix.shard }}
          SHARDS: ${{ strategy.job-total }}
        run: |
          chmod +x stopgap-gate
          read -ra flags <<<"$FLAGS"
          ./stopgap-gate gate "${flags[@]}" --shard "$SHARD/$SHARDS" \
            --json "shard-$SHARD.json" || test -s "shard-$SHARD.json"
        shell: bash
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.name }}-shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.json
          retention-days: 1
  merge:
    needs: shard
    if: ${{ !cancelled() }}  # A skipped job would count as a passed check.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2  # For a pull request, HEAD^ is the base.
      - uses: actions/download-artifact@v8
        with:
          pattern: ${{ inputs.name }}-*
          merge-multiple: true
      - id: merge
        run: |
          chmod +x stopgap-gate
          if ! git diff --quiet HEAD^ -- lifecycle; then
            STOPGAP_CHANGED_SINCE=$(git rev-parse --short HEAD^)
            export STOPGAP_CHANGED_SINCE
          fi
          ./stopgap-gate merge shard-*.json --summary "$GITHUB_STEP_SUMMARY" --html report.html
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: schedules-${{ inputs.name }}
          path: |
            schedules/
            report.html
          if-no-files-found: ignore
