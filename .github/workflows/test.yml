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
        with: { node-version: 24, check-latest: true }
      - run: npm test -- --may-lack="${{ matrix.may-lack }}"

  second-tier:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The tests use Debian's packages, and mount file systems that fill up or lose power.
    container:
      image: node:24-bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        # The upgrade test builds the previous release.
        with: { fetch-depth: 0 }
      - uses: actions/setup-go@v6
        with: { go-version: stable, cache: false }
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get -qq update
          apt-get -qq -y --no-install-recommends install python3-pip maven default-jdk-headless
      - run: npm run test:full -- --tiers 2 --may-lack cgroups
