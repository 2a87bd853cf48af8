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
        phase: [test, verify, race, generated, ui, week, money]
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
      - run: .ci/run ${{ matrix.phase }}
  # Branch protection needs to require only this job. GitHub would count it as passed if it were skipped.
  ci:
    if: always()
    needs: phase
    runs-on: ubuntu-latest
    steps:
      - env: {RESULT: "${{ needs.phase.result }}"}
        run: test "$RESULT" = success
