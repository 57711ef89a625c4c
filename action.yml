name: Set up Stopgap
description: >
  Puts Stopgap on PATH, and lets it create its sandboxes. At a tag such as v0.1.0, it downloads that
  release. At a commit or a branch, it builds the archive in Docker. Either result is cached.
inputs:
  releases:
    description: The URL under which releases are published. By default, this action's repository.
    required: false
runs:
  using: composite
  steps:
    - id: source
      shell: bash
      env:
        REPOSITORY: ${{ github.action_repository }}
        REF: ${{ github.action_ref }}
      run: |
        printf '%s\n' "repository=$REPOSITORY" "ref=$REF" >>"$GITHUB_OUTPUT"
        cd "$GITHUB_ACTION_PATH"
        digest=$(find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum)
        echo "key=stopgap-${digest%% *}" >>"$GITHUB_OUTPUT"
    - id: cache
      uses: actions/cache/restore@v6
      with:
        key: ${{ steps.source.outputs.key }}
        path: ${{ runner.temp }}/stopgap
    - id: archive
      if: steps.cache.outputs.cache-hit != 'true'
      shell: bash
      env:
        RELEASES: ${{ inputs.releases }}
        REPOSITORY: ${{ steps.source.outputs.repository }}
        REF: ${{ steps.source.outputs.ref }}
      run: |
        if [[ $REF == v[0-9]* ]]; then
          "$GITHUB_ACTION_PATH/tools/release/fetch_release" \
            "${RELEASES:-$GITHUB_SERVER_URL/$REPOSITORY/releases/download}" "$RUNNER_TEMP/stopgap"
        else
          docker run --rm --volume "$GITHUB_ACTION_PATH:/action:ro" --volume "$RUNNER_TEMP:/out" \
            debian:12 sh -c 'cp -r /action /source && /source/tools/release/package /out/stopgap.tar.gz'
          mkdir -p "$RUNNER_TEMP/stopgap"
          tar -xzf "$RUNNER_TEMP/stopgap.tar.gz" --strip-components=1 -C "$RUNNER_TEMP/stopgap"
        fi
    # Saved now, because a job that finds a bug fails, and would save nothing at its end.
    - if: steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        key: ${{ steps.source.outputs.key }}
        path: ${{ runner.temp }}/stopgap
    - shell: bash
      run: |
        echo "$RUNNER_TEMP/stopgap" >>"$GITHUB_PATH"
        # Ubuntu restricts the user namespaces that isolate the controller. Only a disposable
        # runner's settings are changed.
        restriction=kernel.apparmor_restrict_unprivileged_userns
        if [[ $RUNNER_ENVIRONMENT == github-hosted && $(sysctl --ignore --values $restriction) == 1 ]]; then
          sudo sysctl $restriction=0
        fi
