# Publishes a release for each tag. The images and the chart go to the registry. The binaries, manifests and checksums go to the
# release page, together with the release's section of the changelog.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  # A tag for which the repository is not ready fails at once, and not after all tests.
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: tools/release.sh "$GITHUB_REF_NAME" --check
  ci:
    needs: check
    uses: ./.github/workflows/ci.yaml
  release:
    needs: ci
    permissions:
      contents: write
      packages: write
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      VERSION: ${{ github.ref_name }}
      REGISTRY: ghcr.io/${{ github.repository_owner }}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v5
        with: {go-version: "1.26", check-latest: true}
      - run: tools/release-notes.sh "$VERSION" >"$RUNNER_TEMP/notes.md"
      - run: tools/release.sh "$VERSION"
      - name: push the image and the chart
        env: {TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
        run: |
          echo "$TOKEN" | skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          for image in capmgr capmgr-agent; do
            skopeo copy --all "oci-archive:_output/release/$image-$VERSION-image.tar" "docker://$REGISTRY/$image:$VERSION"
          done
          echo "$TOKEN" | _output/bin/helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          _output/bin/helm push "_output/release/capmgr-${VERSION#v}.tgz" "oci://$REGISTRY/charts"
      - name: create the release
        env: {GH_TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
        run: gh release create "$VERSION" --title "$VERSION" --notes-file "$RUNNER_TEMP/notes.md" _output/release/*
