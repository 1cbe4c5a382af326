name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04 # includes buildah, skopeo and gh
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable, cache: false}
      - uses: goreleaser/goreleaser-action@v7
        with: {install-only: true, version: "~> v2"}
      - uses: anchore/sbom-action/download-syft@v0
      - uses: azure/setup-helm@v5
      - run: make test
      - run: deploy/release/build
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          skopeo copy --all "oci-archive:dist/release/lso-exporter_${version}_image.oci.tar" "docker://ghcr.io/lso-exporter/lso-exporter:$version"
          for chart in dist/release/*.tgz; do
            helm push "$chart" oci://ghcr.io/lso-exporter/charts
          done
          prerelease=false
          [[ $version != *-* ]] || prerelease=true
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes --prerelease="$prerelease" dist/release/*
