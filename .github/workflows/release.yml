name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: Compare the tag with the program and the chart
        run: |
          grep -F "program_version = \"${GITHUB_REF_NAME#v}\"" include/moldau/base/version.h
          grep -Fx "appVersion: \"${GITHUB_REF_NAME#v}\"" packaging/helm/moldau/Chart.yaml

  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  packages:
    needs: version
    runs-on: ubuntu-24.04
    strategy:
      matrix:
        debian: [12, 13]
    container: debian:${{ matrix.debian }}
    steps:
      - uses: actions/checkout@v4
      - name: Build the packages
        shell: bash
        run: |
          MOLDAU_COMMIT=${GITHUB_SHA::8} ./dev package
          mkdir dist
          cd build/package
          for file in *.deb *.ddeb; do cp "$file" "../../dist/${file%.*}_debian${{ matrix.debian }}.${file##*.}"; done
      - uses: actions/upload-artifact@v4
        with:
          name: debian${{ matrix.debian }}
          path: dist

  image:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: Build and start the image, and package the chart
        shell: bash
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -f docker/Dockerfile --build-arg "MOLDAU_COMMIT=${GITHUB_SHA::8}" -t "moldau:$version" .
          docker run --detach --name broker "moldau:$version"
          docker exec broker moldau cluster health --wait 1m
          mkdir dist
          docker save "moldau:$version" | gzip > "dist/moldau-image-$version.tar.gz"
          helm package packaging/helm/moldau --version "$version" --destination dist
      - uses: actions/upload-artifact@v4
        with:
          name: image
          path: dist

  publish:
    needs: [test, packages, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          path: dist
          merge-multiple: true
      - name: Draft the release with checksums
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        working-directory: dist
        run: |
          sha256sum moldau* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes ./*
