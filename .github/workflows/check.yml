name: check

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  part:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [tests, rules, lint, race, alerts, kafka, scenarios]
    runs-on: ubuntu-24.04 # includes Maven, JDK 17 and gcc
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable}
      # .ci/run installs what is missing, but only as root.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends prometheus prometheus-alertmanager
      - env:
          PART: ${{ matrix.part }}
        run: .ci/run "$PART"

  # A branch rule can require this one job. It always runs, because a skipped job counts as passed.
  ci:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - env:
          RESULT: ${{ needs.part.result }}
        run: test "$RESULT" = success
