# Publishes the documentation. In the repository's settings, the source of Pages must be
# "GitHub Actions". For a pull request, tests/tools/site_test.py builds the site instead.
name: pages
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pages
jobs:
  build:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init  # The example report of `try` needs namespaces and ptrace.
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install --yes git ca-certificates python3
      - uses: actions/checkout@v7
      - run: tools/docs/build_site.py
      - uses: actions/upload-pages-artifact@v5
        with:
          path: .stopgap/book/site
  deploy:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
