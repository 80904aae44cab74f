name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests create network namespaces and loop devices.
      options: --privileged --init --volume /dev:/dev
    env:
      XDG_CACHE_HOME: /cache
      CCACHE_MAXSIZE: 2G
    steps:
      - name: Install Git and the toolchains of the clients
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git zstd procps default-jdk-headless maven
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the linters compare with an old commit
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: examples/go/go.mod
          cache: false
      - uses: actions/cache/restore@v4
        with:
          path: /cache
          key: ci-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ci-
      - run: .ci/run
      # Also after a failed test, because the next run compiles nearly the same.
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: /cache
          key: ci-${{ github.run_id }}-${{ github.run_attempt }}
