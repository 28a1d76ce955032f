# A tag vV on main publishes release V with all of its assets, or with none: the release stays a draft until they are uploaded.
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
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git python3
      - uses: actions/checkout@v5
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/package binaries "${GITHUB_REF_NAME#v}" "$(uname -m)"
          scripts/package deb "${GITHUB_REF_NAME#v}" "$(uname -m)"
          scripts/package images "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.runner }}
          path: build/assets/rustqueue*
  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/download-artifact@v7
        with:
          path: build/assets
          merge-multiple: true
      - run: |
          git merge-base --is-ancestor HEAD origin/main
          scripts/package common "${GITHUB_REF_NAME#v}"
          ls build/assets/rustqueue{,-operator}-"${GITHUB_REF_NAME#v}"-image.tar
          (cd build/assets && sha256sum --check --strict "SHA256SUMS-${GITHUB_REF_NAME#v}")
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md >build/notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file build/notes.md build/assets/*
          gh release edit "$GITHUB_REF_NAME" --draft=false
