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
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: ci, command: .ci/run}
          - {name: sanitizers, command: ./dev test asan}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests create network namespaces and loop devices.
      options: --privileged --init --volume /dev:/dev
    env:
      XDG_CACHE_HOME: /cache
      CCACHE_MAXSIZE: 2G
      MOLDAU_NO_SKIPS: 1
    steps:
      - name: Install Git
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git zstd procps
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the linters compare with an old commit
          persist-credentials: false
      - uses: actions/cache/restore@v6
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ${{ matrix.name }}-
      - run: ${{ matrix.command }}
      # Also after a failed test, because the next run compiles nearly the same.
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() }}
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ github.run_id }}-${{ github.run_attempt }}

  # These two run for each push, so that a tag needs no build that was never tried.
  packages:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    strategy:
      matrix:
        debian: [12, 13]
    container: debian:${{ matrix.debian }}
    steps:
      - uses: actions/checkout@v7
      - name: Build the packages
        shell: bash
        run: |
          MOLDAU_COMMIT=${GITHUB_SHA::8} ./dev package
          mkdir dist
          cd build/package
          for file in *.deb *.ddeb; do cp "$file" "../../dist/${file%.*}_debian${{ matrix.debian }}.${file##*.}"; done
      - name: Build the archive
        if: matrix.debian == 12
        shell: bash
        run: |
          MOLDAU_COMMIT=${GITHUB_SHA::8} ./dev archive
          cp build/archive/*.tar.gz dist
      - uses: actions/upload-artifact@v7
        with:
          name: debian${{ matrix.debian }}
          path: dist
          retention-days: 3

  image:
    if: github.event_name == 'push'
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, suffix: ""}
          - {runner: ubuntu-24.04-arm, suffix: -arm64}
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v7
      - name: Build and start the image, and package the chart
        shell: bash
        env:
          SUFFIX: ${{ matrix.suffix }}
        run: |
          version=$(sed -n 's/^appVersion: "\(.*\)"/\1/p' packaging/helm/moldau/Chart.yaml)
          docker build -f docker/Dockerfile --build-arg "MOLDAU_COMMIT=${GITHUB_SHA::8}" -t "moldau:$version" .
          docker run --detach --name broker "moldau:$version"
          docker exec broker moldau cluster health --wait 1m
          echo hello | docker exec --interactive broker moldau produce greetings
          docker exec broker moldau consume greetings --from-beginning --exit-at-end | grep -x hello
          mkdir dist
          docker save "moldau:$version" | gzip > "dist/moldau-image-$version$SUFFIX.tar.gz"
          [ -n "$SUFFIX" ] || helm package packaging/helm/moldau --version "$version" --destination dist
      - uses: actions/upload-artifact@v7
        with:
          name: image${{ matrix.suffix }}
          path: dist
          retention-days: 3
