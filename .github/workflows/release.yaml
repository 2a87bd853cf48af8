# Publishes a release for each tag. The images and the chart go to the registry. The binaries, manifests and checksums go to the
# release page, together with the release's section of the changelog.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  VERSION: ${{ github.ref_name }}
  REGISTRY: ghcr.io/${{ github.repository_owner }} # tools/release.sh checks that the chart pulls from it.
jobs:
  # A tag for which the repository is not ready fails at once, and not after all tests.
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - run: tools/release.sh "$VERSION" --check
  ci:
    needs: check
    uses: ./.github/workflows/ci.yaml
  release:
    needs: ci
    permissions:
      contents: write
      packages: write
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    outputs:
      capmgr: ${{ steps.push.outputs.capmgr }}
      capmgr-agent: ${{ steps.push.outputs.capmgr-agent }}
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v7
        with: {go-version: "1.26", check-latest: true}
      - run: sudo apt-get update && sudo apt-get install --yes skopeo
      - run: tools/release-notes.sh "$VERSION" >"$RUNNER_TEMP/notes.md"
      - run: tools/release.sh "$VERSION"
      - name: push the images and the chart
        id: push
        env: {TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
        run: |
          registry=${REGISTRY,,} # The name of an owner may have capitals, but that of an image may not.
          echo "$TOKEN" | skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          for image in capmgr capmgr-agent; do
            skopeo copy --all --digestfile "$RUNNER_TEMP/digest" \
              "oci-archive:_output/release/$image-$VERSION-image.tar" "docker://$registry/$image:$VERSION"
            echo "$image=$(<"$RUNNER_TEMP/digest")" >>"$GITHUB_OUTPUT"
          done
          echo "$TOKEN" | _output/bin/helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          _output/bin/helm push "_output/release/capmgr-${VERSION#v}.tgz" "oci://$registry/charts"
      - name: create the release
        env: {GH_TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
        run: gh release create "$VERSION" --title "$VERSION" --notes-file "$RUNNER_TEMP/notes.md" _output/release/*
  # The release is complete without attestations, which GitHub does not offer to every repository. This job can be run again by itself.
  attest:
    needs: release
    continue-on-error: true
    permissions:
      contents: read
      id-token: write
      attestations: write
      artifact-metadata: write
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - env: {GH_TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
        run: gh release download "$VERSION" --repo "$GITHUB_REPOSITORY" --pattern checksums.txt
      - uses: actions/attest@v4
        with: {subject-checksums: checksums.txt}
      - uses: actions/attest@v4
        with:
          subject-name: ${{ env.REGISTRY }}/capmgr
          subject-digest: ${{ needs.release.outputs.capmgr }}
      - uses: actions/attest@v4
        with:
          subject-name: ${{ env.REGISTRY }}/capmgr-agent
          subject-digest: ${{ needs.release.outputs.capmgr-agent }}
