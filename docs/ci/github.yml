# Crash-tests the controller of this repository in each pull request.
#
# Set the repository variable STOPGAP_ARCHIVE to the URL of an archive from `./stopgap package`.
name: crash-test
on: pull_request
permissions:
  contents: read
  security-events: write
jobs:
  crash-test:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5  # Caches Go build outputs.
        with:
          go-version-file: go.mod
      - run: go build -o bin/manager ./cmd
      - run: curl --fail --location "$STOPGAP_ARCHIVE" | tar -xz
        env:
          STOPGAP_ARCHIVE: ${{ vars.STOPGAP_ARCHIVE }}
      # Only root can create network namespaces on this runner. To inherit a secret with
      # --env NAME, also add NAME to --preserve-env.
      - run: >
          sudo --preserve-env=GITHUB_ACTIONS stopgap-linux-x86-64/stopgap try
          --crds config/crd/bases --apply config/samples --env ENABLE_WEBHOOKS=false
          --then-apply test/changed.yaml --then-delete Example/default/example-sample
          --json crash-test.json --sarif crash-test.sarif --html crash-test.html
          --summary "$GITHUB_STEP_SUMMARY" -- bin/manager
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
