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
    timeout-minutes: 240
    container:
      image: debian:12
      options: --privileged  # The tests make their own network and mount namespaces.
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # The upgrade tests build the released commits.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/release-gate.sh
