# A pull request runs the suite. Main and tags run the release gate without its optional acceptances, in parallel jobs.
name: gate
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
# A push to a pull request cancels the run of the push before it. Every other run has a group of its own.
concurrency:
  group: gate-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true
jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.plan.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7
      - id: plan
        run: jobs=$(python3 scripts/suite/jobs.py "$GITHUB_EVENT_NAME") && echo "jobs=$jobs" >>"$GITHUB_OUTPUT"
  stages:
    name: ${{ matrix.name }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      CCACHE_MAXSIZE: 1G  # All jobs share the 10 GB that GitHub keeps for a repository.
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
      # The cache is found only if zstd is there both when it is restored and when it is saved, or at neither time.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git zstd
      - uses: mamba-org/setup-micromamba@v3  # for the compilers, Kubernetes and some stages
        with:
          init-shell: none
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # The upgrade tests build the previous release.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A first run of a pull request gets the cache of the job `suite` on main.
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/rustqueue-clang-tidy
          key: compiler/${{ matrix.name }}/${{ github.sha }}
          restore-keys: compiler/${{ matrix.name }}/
      - run: scripts/setup all
      - run: scripts/release-gate.sh ${{ matrix.stages }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: build/test/*.log
          if-no-files-found: ignore
          retention-days: 14
  # This is the one result for a branch rule to require. It always runs, because such a rule accepts a skipped job.
  gate:
    needs: stages
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: test "$RESULT" = success
        env:
          RESULT: ${{ needs.stages.result }}
