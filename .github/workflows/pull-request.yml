# The checks that every change must pass.
name: pull-request
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [new-files, quick, try-tests, other-tests]  # See .ci/run.
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init  # The tests create namespaces, and trace and orphan processes.
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates python3
      - uses: actions/checkout@v7
      - run: .ci/run ${{ matrix.part }}
  search:
    uses: ./.github/workflows/gate.yml
    with:
      name: search
  swarm:
    uses: ./.github/workflows/gate.yml
    with:
      name: swarm
      flags: --swarm 1000
      shards: "[1]"
  # Only what the pull request changes; the nightly workflow covers the whole tree.
  analyze:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates python3
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2  # HEAD merges the pull request into HEAD^.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: git diff --name-only HEAD^ >"$RUNNER_TEMP/changed"
      - name: clang-tidy
        run: |
          grep -E '\.(cc|h|clang-tidy)$' "$RUNNER_TEMP/changed" |
            xargs --no-run-if-empty tools/lint/tidy.py
      - name: staticcheck
        if: ${{ !cancelled() }}
        run: if grep -qE '\.(go|mod)$' "$RUNNER_TEMP/changed"; then tools/nightly staticcheck; fi
