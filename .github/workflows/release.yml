name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04 # includes gh
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    env:
      RELEASE_TAG: ${{ github.ref_name }}
      REPOSITORY_URL: ${{ vars.REPOSITORY_URL || format('{0}/{1}', github.server_url, github.repository) }}
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable, cache: false}
      - uses: goreleaser/goreleaser-action@v7
        with: {install-only: true, version: "~> v2"}
      - uses: anchore/sbom-action/download-syft@v0
      - uses: azure/setup-helm@v5
      - run: env --unset RELEASE_TAG LSO_FULL=1 make test
      # An owner's name can have capitals, but an image's cannot.
      - run: echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
      - run: deploy/release/build
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          deploy/publish "$REGISTRY"
          prerelease=false
          [[ $RELEASE_TAG != *-* ]] || prerelease=true
          gh release create "$RELEASE_TAG" --verify-tag --generate-notes --prerelease="$prerelease" dist/release/*
