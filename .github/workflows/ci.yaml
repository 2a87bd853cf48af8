name: ci
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
env:
  CAPMGR_REQUIRE_CHECKS: "1" # A check that cannot run fails.
jobs:
  phase:
    name: ${{ matrix.phase }}
    strategy:
      fail-fast: false
      matrix:
        phase: [test, e2e, ui, ray, variants, generated, fortnights, verify, race]
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0} # The upgrade tests build earlier versions.
      # go.mod names the oldest patch release, which lacks the security fixes of the standard library.
      - uses: actions/setup-go@v5
        id: go
        with: {go-version: "1.26", check-latest: true, cache: false}
      # Each phase compiles other packages, and the cache of setup-go would keep only those of the fastest one.
      - uses: actions/cache@v4
        with:
          path: ~/.cache/go-build
          key: go-${{ steps.go.outputs.go-version }}-${{ matrix.phase }}-${{ hashFiles('**/go.sum') }}
      - if: matrix.phase == 'verify'
        uses: hashicorp/setup-terraform@v3
        with: {terraform_wrapper: false}
      - if: matrix.phase != 'ray'
        run: .ci/run ${{ matrix.phase }}
      # On Ubuntu, only root can create network namespaces.
      - if: matrix.phase == 'ray'
        run: sudo env "PATH=$PATH" .ci/run ray
  # This job runs the two commands of the README, with the Bash and make that come with macOS.
  macos:
    runs-on: macos-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v5
        with: {go-version: "1.26", check-latest: true, cache-dependency-path: "**/go.sum"}
      - run: make test
      - timeout-minutes: 10
        run: |
          make playground >playground.log 2>&1 &
          until address=$(grep -o -m 1 'http://[^ ]*' playground.log); do kill -0 $!; sleep 1; done
          curl --fail --location --output /dev/null "$address"
  # Branch protection needs to require only this job. GitHub would count it as passed if it were skipped.
  ci:
    if: always()
    needs: [phase, macos]
    runs-on: ubuntu-latest
    steps:
      - env: {RESULTS: "${{ needs.phase.result }} ${{ needs.macos.result }}"}
        run: test "$RESULTS" = 'success success'
