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
  ci:
    runs-on: ubuntu-24.04 # includes Maven, JDK 17 and gcc
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable}
      # .ci/run installs what is missing, but only as root.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends prometheus prometheus-alertmanager
      - run: make ci
