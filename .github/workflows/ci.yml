name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    outputs:
      site:
        description: The artifact with the manual's site
        value: ${{ jobs.site.outputs.artifact }}

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: ci, command: .ci/run, runner: ubuntu-24.04}
          - {name: sanitizers, command: ./dev test asan, runner: ubuntu-24.04}
          # Emulation does not show Arm's weaker order of memory accesses.
          - {name: arm64, command: ./dev test, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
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
      - name: Install what the actions need
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the linters compare with an old commit
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3  # ./dev installs the toolchain with it
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, generate-run-shell: false}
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

  # The jobs below run for each push, so that a tag needs no step that was never tried, except for the uploads.
  packages:
    if: github.event_name == 'push'
    strategy:
      matrix:
        debian: [12, 13]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: debian:${{ matrix.debian }}
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # ./dev installs the toolchain with it
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, generate-run-shell: false}
      - name: Build the packages
        shell: bash
        run: |
          MOLDAU_COMMIT=${GITHUB_SHA::8} ./dev package
          mkdir dist
          cd build/package
          for file in *.deb *.ddeb; do cp "$file" "../../dist/${file%.*}_debian${{ matrix.debian }}.${file##*.}"; done
      - name: Build the archive, the wheel and the npm packages
        if: matrix.debian == 12
        shell: bash
        run: |
          MOLDAU_COMMIT=${GITHUB_SHA::8} ./dev sandbox-packages
          cp build/archive/*.tar.gz build/sandbox/* dist
      - uses: actions/upload-artifact@v7
        with:
          name: files-debian${{ matrix.debian }}-${{ matrix.runner }}
          path: dist
          overwrite: true
          retention-days: ${{ github.ref_type == 'tag' && 30 || 3 }}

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
      - name: Build the image
        shell: bash
        env:
          SUFFIX: ${{ matrix.suffix }}
        run: |
          version=$(sed -n 's/^appVersion: "\(.*\)"/\1/p' packaging/helm/moldau/Chart.yaml)
          docker build -f docker/Dockerfile --build-arg "MOLDAU_COMMIT=${GITHUB_SHA::8}" -t "moldau:$version" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          mkdir dist
          docker save "moldau:$version" | gzip > "dist/moldau-image-$version$SUFFIX.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: files-image-${{ matrix.runner }}
          path: dist
          overwrite: true
          retention-days: ${{ github.ref_type == 'tag' && 30 || 3 }}

  # Installs the uploaded files, each in a system that has nothing of the build.
  try:
    needs: [packages, image]
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*-${{ matrix.runner }}
          path: dist
          merge-multiple: true
      - shell: bash
        run: |
          try_in() { docker run --rm --volume "$PWD:/sources:ro" --workdir /sources "$1" packaging/release/try "$2"; }
          packaging/release/try dist/moldau-image-*.tar.gz
          for debian in 12 13; do
            try_in "debian:$debian" dist/moldau_*_debian"$debian".deb
            try_in "debian:$debian" dist/moldau-*-linux-*.tar.gz
          done
          try_in python:3.15-slim dist/*.whl
          try_in node:26-slim dist/moldau-npm-linux-*.tgz

  chart:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - name: Package the chart, and render the package
        shell: bash
        run: |
          owner=${GITHUB_REPOSITORY_OWNER,,}
          packaging/release/chart "ghcr.io/$owner" "https://$owner.github.io/${GITHUB_REPOSITORY#*/}" dist
          helm template moldau dist/moldau-*.tgz > rendered.yaml
          grep -F "ghcr.io/$owner/moldau:" rendered.yaml
      - uses: actions/upload-artifact@v7
        with:
          name: files-chart
          path: dist
          overwrite: true
          retention-days: ${{ github.ref_type == 'tag' && 30 || 3 }}

  site:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    container: debian:12
    outputs:
      artifact: site-${{ github.run_attempt }}  # The deployment rejects a name that an earlier attempt has used too.
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # ./dev installs the toolchain with it
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, generate-run-shell: false}
      - run: ./dev docs site
      - uses: actions/upload-pages-artifact@v5
        with:
          name: site-${{ github.run_attempt }}
          path: build/site/html
          retention-days: ${{ github.ref_type == 'tag' && 30 || 3 }}
