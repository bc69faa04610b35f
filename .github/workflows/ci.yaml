# Runs the same checks as `make ci`, as parallel jobs.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    strategy:
      fail-fast: false
      matrix:
        part: [test, browser, celery, race, lint]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # As root on Debian, .ci/run installs what the tests need, and skips nothing. The tests create
    # network namespaces and loop devices, which requires a privileged container.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ matrix.part }}
