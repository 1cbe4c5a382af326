# One pull request per month for each directory, so that an update costs one run of the checks.
version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: monthly
    commit-message:
      prefix: build
    groups:
      modules:
        patterns: ["*"]
  - package-ecosystem: gomod
    directory: /deploy/image
    schedule:
      interval: monthly
    commit-message:
      prefix: image
    groups:
      image-modules:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ["*"]
