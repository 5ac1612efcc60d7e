# Runs the first two tiers of tests (CONTRIBUTING.md) on pull requests, on main, and before a release.
name: Test
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read

jobs:
  first-tier:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-latest, may-lack: "" }
          - { runner: macos-latest, may-lack: "linux,util-linux" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26, check-latest: true }
      - run: npm test -- --may-lack="${{ matrix.may-lack }}"

  second-tier:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The tests use Debian's packages, and mount file systems that fill up or lose power.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        # The upgrade test builds the previous release.
        with: { fetch-depth: 0 }
      - uses: actions/setup-go@v6
        with: { go-version: stable, cache: false }
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: 25 }
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get -qq update
          apt-get -qq -y --no-install-recommends install maven
      - run: npm run test:full -- --tiers 2 --may-lack cgroups
