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
        - lint test-coverage test-hostile test-sharded
        - test-faults
        - test-browser
        - test-cluster
        - test-release
        - test-counterparts
    steps:
    - uses: actions/checkout@v4
      with: {fetch-depth: 0} # The upgrade test builds the previous release.
    - uses: ./.github/actions/setup
    - if: matrix.suites == 'test-release' || matrix.suites == 'test-counterparts'
      run: sudo apt-get update && sudo apt-get install --yes docker-registry
    - run: make test-full suites="${{ matrix.suites }}"
