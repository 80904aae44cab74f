name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    outputs:
      is_latest: ${{ steps.tag.outputs.is_latest }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # for the other tags
      - name: Compare the tag with the program, the chart and the other tags
        id: tag
        run: packaging/release/check-tag "$GITHUB_REF_NAME" >> "$GITHUB_OUTPUT"
      - name: Check that the changelog has the release notes
        run: packaging/release/notes "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Reject a version that is published
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          if gh release view "$GITHUB_REF_NAME" > /dev/null; then echo "this release exists; choose a new version"; exit 1; fi

  # It also builds and tries the files of the release.
  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  site:
    needs: [version, test]
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v5
        if: needs.version.outputs.is_latest == 'true'
        with:
          artifact_name: ${{ needs.test.outputs.site }}

  # The release comes last, because its files refer to the image and to the site.
  publish:
    needs: [version, site]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      IS_LATEST: ${{ needs.version.outputs.is_latest }}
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
          packaging/release/push "ghcr.io/$GITHUB_REPOSITORY_OWNER" dist "$IS_LATEST"
      - name: Publish the release with checksums
        working-directory: dist
        run: |
          sha256sum moldau* > SHA256SUMS
          ../packaging/release/notes "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" > "$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/notes.md" --latest="$IS_LATEST" ./*

  # Jobs of their own, so that a failed upload can be repeated although the release exists.
  # The registries trust this file's name together with the job's environment, so no secret is stored.
  pypi:
    needs: publish
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: files-debian12-*
          path: files
          merge-multiple: true
      # The source package only explains which platforms have a wheel.
      - run: mkdir dist && mv files/*.whl "files/moldau-${GITHUB_REF_NAME#v}.tar.gz" dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  npm:
    needs: [version, publish]
    runs-on: ubuntu-24.04
    environment: npm
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with: {node-version: 26, package-manager-cache: false}
      - uses: actions/download-artifact@v8
        with:
          pattern: files-debian12-*
          path: dist
          merge-multiple: true
      - env:
          IS_LATEST: ${{ needs.version.outputs.is_latest }}
        run: packaging/npm/publish dist "$IS_LATEST"
