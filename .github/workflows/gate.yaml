# The release gate without the Kubernetes acceptances, for every pull request and every commit on main.
name: gate
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged  # The tests make their own network and mount namespaces.
      volumes:
        - /lib/modules:/lib/modules:ro  # for br_netfilter
        - /usr/local/lib/android:/unused/android
        - /usr/local/.ghcup:/unused/haskell
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
    steps:
      # The runner promises 14 GB of disk, which is less than the gate needs. Its preinstalled toolchains make the room.
      - run: find /unused -mindepth 2 -delete && df -h .
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: mamba-org/setup-micromamba@v2  # for the stage `conda`
        with:
          init-shell: none
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # The upgrade tests build the released commits.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/release-gate.sh
