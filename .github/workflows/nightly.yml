# Runs each stage of tools/nightly on a machine of its own, and a million random walks on four.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: |
          stages=$(tools/nightly --list | sed 's/.*/"&"/' | paste --serial --delimiters=,)
          echo "stages=[$stages]" >>"$GITHUB_OUTPUT"
  stage:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
        exclude:
          - stage: swarm  # The next job has more machines for it.
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init  # The tests create namespaces, and trace and orphan processes.
    timeout-minutes: 360
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates python3
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}  # A test opens the scenarios of earlier releases.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.stage == 'clients'
        uses: actions/setup-node@v6
        with: {node-version: 26}
      - if: matrix.stage == 'clients'
        uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - if: matrix.stage == 'clients'
        uses: stCarolas/setup-maven@v5.1
        with: {maven-version: 3.10.0}
      - if: matrix.stage == 'clients'
        run: apt-get install --yes curl
      - if: matrix.stage == 'clients'
        uses: dtolnay/rust-toolchain@master
        with: {toolchain: "1.100"}
      - run: tools/nightly ${{ matrix.stage }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: schedules-${{ matrix.stage }}
          path: schedules/
          if-no-files-found: ignore
  # About seven CPU hours, with new seeds each night.
  swarm:
    uses: ./.github/workflows/gate.yml
    with:
      name: swarm
      flags: --swarm 1000000 --seed ${{ github.run_id }} --time-budget 4h
