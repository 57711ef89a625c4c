name: Set up Stopgap
description: Puts the Stopgap release of this version on PATH, and lets it create its sandboxes.
inputs:
  releases:
    description: The URL under which releases are published. By default, this action's repository.
    required: false
runs:
  using: composite
  steps:
    - shell: bash
      env:
        RELEASES: ${{ inputs.releases }}
        REPOSITORY: ${{ github.action_repository }}
      run: |
        "$GITHUB_ACTION_PATH/tools/fetch_release" \
          "${RELEASES:-$GITHUB_SERVER_URL/$REPOSITORY/releases/download}" "$RUNNER_TEMP/stopgap"
        echo "$RUNNER_TEMP/stopgap" >>"$GITHUB_PATH"
        # Ubuntu restricts the user namespaces that isolate the controller. Only a disposable
        # runner's settings are changed.
        restriction=kernel.apparmor_restrict_unprivileged_userns
        if [[ $RUNNER_ENVIRONMENT == github-hosted && $(sysctl --ignore --values $restriction) == 1 ]]; then
          sudo sysctl $restriction=0
        fi
