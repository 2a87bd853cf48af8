# Publishes a release for each tag: the image and the chart to the registry, binaries, manifests and checksums to the release page.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
  packages: write
jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      VERSION: ${{ github.ref_name }}
      REGISTRY: ghcr.io/${{ github.repository_owner }}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v5
        with: {go-version-file: go.mod}
      # The tests with real Ray need user namespaces, which Ubuntu restricts.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run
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
        run: gh release create "$VERSION" --title "$VERSION" --notes-file CHANGELOG.md _output/release/*
