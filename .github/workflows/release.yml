# Publishes the archive for a tag vVERSION, where VERSION is the one in base/version.h.
name: release
on:
  push:
    tags: ["v*"]
jobs:
  build:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init  # The tests create namespaces, and trace and orphan processes.
    timeout-minutes: 120
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates
      - uses: actions/checkout@v7
      - run: grep -F "kVersion[] = \"${GITHUB_REF_NAME#v}\"" base/version.h
      - run: .ci/run
      - run: ./tools/test --nightly=tests tests/tools/package_test.py
      - run: tools/release/package && sha256sum stopgap-*.tar.gz >SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: |
            stopgap-*.tar.gz
            SHA256SUMS
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes ./*
        env:
          GH_TOKEN: ${{ github.token }}
