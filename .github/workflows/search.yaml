# Fresh seeds of every simulation, each night. The cache carries the progress and the failures from one run to the next.
name: search
on:
  schedule:
    - cron: "23 1 * * *"
  workflow_dispatch:
    inputs:
      minutes:
        description: How long to search, at most 240 minutes
        default: "180"
permissions:
  contents: read
concurrency: search
jobs:
  search:
    # A private repository pays for these 5,400 minutes a month, so there the variable NIGHTLY_SEARCH must be `true`.
    if: github.event_name != 'schedule' || !github.event.repository.private || vars.NIGHTLY_SEARCH == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container: debian:12
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: mamba-org/setup-micromamba@v3  # for the compilers
        with:
          init-shell: none
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache/restore@v6
        with:
          path: build/search
          key: search-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: search-
      - run: exec scripts/sim --search "$MINUTES"
        timeout-minutes: 340  # Before the job's own limit, so that the state is still saved.
        env:
          MINUTES: ${{ inputs.minutes || '180' }}
      - uses: actions/cache/save@v6
        if: always()
        with:
          path: build/search
          key: search-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: failures-${{ github.run_attempt }}
          path: build/search/failures
          if-no-files-found: ignore
