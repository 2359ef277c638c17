# Publishes a tagged commit. docs/guides/release.md lists the variables and secrets.
name: release
on:
  push: {tags: ["v[0-9]+.[0-9]+.[0-9]+"]}
permissions: {contents: read}
concurrency: {group: release}
defaults:
  run: {shell: bash}
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v4
      with: {fetch-depth: 0, persist-credentials: false}
    - name: Check that the tag matches the version
      run: test "v$(scripts/release check)" = "$GITHUB_REF_NAME"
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
      with: {persist-credentials: false}
    - uses: ./.github/actions/setup
    - run: make ${{ matrix.suite }}
  publish:
    needs: [test, suites]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    environment: release
    permissions: {contents: write}
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
    - uses: actions/checkout@v4
      with: {fetch-depth: 0, persist-credentials: false}
    # This job has the signing key, so it restores no cache that another workflow could have written.
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
    - run: python3 -m local.conda release >>"$GITHUB_PATH"
    - name: Set up the arm64 build
      run: |
        sudo apt-get update
        sudo apt-get install --yes qemu-user-static
        docker buildx create --driver docker-container --use
    - run: make venv web
    - name: Log in to the registry
      env:
        REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
        REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      run: docker login "${REGISTRY%%/*}" --username "$REGISTRY_USERNAME" --password-stdin <<<"$REGISTRY_PASSWORD"
    - name: Build, push and sign
      env:
        COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
        COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
      run: |
        make release registry="$REGISTRY" key=env://COSIGN_PRIVATE_KEY platforms=linux/amd64,linux/arm64
        cosign public-key --key env://COSIGN_PRIVATE_KEY >"$RUNNER_TEMP/cosign.pub"
    - name: Create the release page
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        awk -v version="${GITHUB_REF_NAME#v}" '/^## / { selected = $2 == version; next } selected' CHANGELOG.md |
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file - "$RUNNER_TEMP/cosign.pub"
