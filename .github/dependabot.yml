# Proposes dependency updates once a week. The AWS SDK packages are released together and share
# their internal packages, so they are updated together.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    groups:
      aws-sdk:
        patterns: ["@aws-sdk/*", "@smithy/*"]
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
