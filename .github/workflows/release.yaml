# A tag vV on main publishes release V with all of its assets, or with none: the release stays a draft until they are uploaded.
# It also pushes the images and the chart to the registry of this repository, ghcr.io/OWNER/REPOSITORY.
name: release
on:
  push:
    tags: ["v*.*.*"]
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/gate.yaml
  package:
    needs: gate
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: debian:12
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git python3
      - uses: mamba-org/setup-micromamba@v3  # for the compilers
        with:
          init-shell: none
      - uses: actions/checkout@v7
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/package binaries "${GITHUB_REF_NAME#v}" "$(uname -m)"
          scripts/package deb "${GITHUB_REF_NAME#v}" "$(uname -m)"
          scripts/package images "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: build/assets/rustqueue*
  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/download-artifact@v8
        # Only the assets, and not the logs of a gate job that was repeated.
        with:
          path: build/assets
          pattern: ubuntu-*
          merge-multiple: true
      - run: |
          git merge-base --is-ancestor HEAD origin/main
          scripts/package common "${GITHUB_REF_NAME#v}"
          ls build/assets/rustqueue{,-operator}-"${GITHUB_REF_NAME#v}"-image.tar
          (cd build/assets && sha256sum --check --strict "SHA256SUMS-${GITHUB_REF_NAME#v}")
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md >build/notes.md
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          scripts/release/push "${GITHUB_REF_NAME#v}" "ghcr.io/$GITHUB_REPOSITORY"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file build/notes.md build/assets/*
          gh release edit "$GITHUB_REF_NAME" --draft=false
