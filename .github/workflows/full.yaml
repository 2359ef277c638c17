# Runs `make test-full` in parts, because a hosted job is limited to six hours.
name: full
on:
  schedule:
  - cron: "17 1 * * 1"
  workflow_dispatch:
permissions: {contents: read}
jobs:
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        suites:
        - lint test-coverage test-hostile
        - test-faults
        - test-browser
        - test-cluster
    steps:
    - uses: actions/checkout@v4
    - uses: ./.github/actions/setup
    - run: make test-full suites="${{ matrix.suites }}"
