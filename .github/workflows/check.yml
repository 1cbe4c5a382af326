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
    runs-on: ubuntu-24.04 # includes Maven and gcc
    timeout-minutes: 45
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      # The parts compile different code, so each needs its own cache. Its key is a hash of files in the checkout.
      - run: mkdir dist && echo "$PART" > dist/part
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache-dependency-path: |
            **/go.sum
            Makefile
            dist/part
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      # .ci/run installs what is missing, but only as root.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends prometheus prometheus-alertmanager
      - run: .ci/run "$PART"

  # A branch rule can require this one job. It always runs, because a skipped job counts as passed.
  ci:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - env:
          RESULT: ${{ needs.part.result }}
        run: test "$RESULT" = success
