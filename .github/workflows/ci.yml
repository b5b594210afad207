# Runs the gate and one other part of the tests.  This workflow has never run.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: gcc:16
      # The tests create network namespaces, and wait until orphans are reaped.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y ca-certificates git make procps
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: chown -R root:root . && .ci/run
