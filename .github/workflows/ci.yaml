name: ci
on:
  push: {branches: [main]}
  pull_request:
permissions: {contents: read}
concurrency: {group: "ci-${{ github.ref }}", cancel-in-progress: true}
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v4
    - uses: ./.github/actions/setup
    - run: .ci/run
  suites:
    # .ci/run leaves out the extended tests of these suites.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        suite: [test-storage, test-integration, test-system]
    steps:
    - uses: actions/checkout@v4
    - uses: ./.github/actions/setup
    - run: make ${{ matrix.suite }}
