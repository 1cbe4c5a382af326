# Runs every check of the Makefile as its own job. No job saves a cache: GitHub would delete it after a
# week, and until then it would displace those of the pull requests.
name: weekly

on:
  schedule:
    - cron: "23 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run: {shell: bash}

jobs:
  # Contributors may use any later Go, so this job finds a break before they do.
  newest-go:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable, cache: false}
      - run: make --keep-going lint test

  list:
    runs-on: ubuntu-24.04
    outputs:
      checks: ${{ steps.list.outputs.checks }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      # GitHub's runners lack cgroup v1. The variable KUBERNETES_RUNNER names one that has it.
      - id: list
        env:
          OMITTED: ${{ vars.KUBERNETES_RUNNER == '' && 'kubernetes' || '' }}
        run: |
          checks=$(make --silent list-checks | jq --raw-input --compact-output 'split(" ") - [env.OMITTED]')
          echo "checks=$checks" >> "$GITHUB_OUTPUT"

  check:
    needs: list
    name: ${{ matrix.check }}
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.list.outputs.checks) }}
    runs-on: ${{ matrix.check == 'kubernetes' && vars.KUBERNETES_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 150
    container:
      image: buildpack-deps:bookworm # .ci/needs installs Debian's packages
      options: --init --privileged --shm-size=4g # tests mount, and keep Kafka's data in /dev/shm
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - run: git config --system safe.directory '*' # the checkout belongs to the runner's user
      - uses: actions/setup-go@v6
        with: {go-version: "1.27", check-latest: true, cache: false}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: actions/setup-node@v6
        with: {node-version: "26"}
      - if: matrix.check == 'kubernetes'
        uses: mamba-org/setup-micromamba@v2
      - env:
          CHECK: ${{ matrix.check }}
        run: .ci/checks "$CHECK"
