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
      - uses: actions/checkout@v7
      - name: Compare the tag with the program and the chart
        run: |
          grep -F "program_version = \"${GITHUB_REF_NAME#v}\"" include/moldau/base/version.h
          grep -Fx "appVersion: \"${GITHUB_REF_NAME#v}\"" packaging/helm/moldau/Chart.yaml
          grep -Fx "version: ${GITHUB_REF_NAME#v}" packaging/helm/moldau/Chart.yaml

  # It also builds and tries the files of the release.
  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  site:
    needs: test
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v5

  # The release comes last, because its files refer to the image and to the site.
  publish:
    needs: site
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          path: dist
          merge-multiple: true
      - name: Push the image and the chart
        shell: bash
        run: |
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          packaging/release/push "ghcr.io/$GITHUB_REPOSITORY_OWNER" dist
      - name: Publish the release with checksums
        working-directory: dist
        run: |
          sha256sum moldau* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes ./*
