# Checks the lock file against npm's advisory database. Development dependencies are included,
# because the build bundles many of them into the published package.
name: Audit
on:
  schedule:
    - cron: "17 5 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - run: npm audit --package-lock-only --include=dev --audit-level=moderate
