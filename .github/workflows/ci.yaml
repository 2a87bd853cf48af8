name: ci
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0} # The upgrade tests build earlier versions.
      - uses: actions/setup-go@v5
        with: {go-version-file: go.mod, cache-dependency-path: "**/go.sum"}
      - run: .ci/run
