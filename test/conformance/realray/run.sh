#!/usr/bin/env bash
# Runs the tests of this directory with the Ray of test/conformance/ray/version. Arguments are passed to go test. It fails if Ray
# cannot be installed or if namespaces cannot be created.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../../.."
. test/conformance/ray/version

fail() {
  echo "cannot run the tests with real Ray: $1" >&2
  exit 1
}

# The network namespace has no connection to the outside. The PID namespace ends all processes with the tests, even if
# these crash.
isolate='unshare --net --pid --fork --kill-child --mount-proc'
((EUID == 0)) || isolate+=' --map-root-user'

PATH=$PATH:/usr/sbin:/sbin
for program in ip nsenter unshare; do
  command -v "$program" >/dev/null || fail "$program is missing; on Debian, install iproute2 and util-linux"
done
$isolate true || fail 'namespaces cannot be created; run as root'
test/conformance/ray/install.sh "$ray" || fail "Ray $ray cannot be installed"

CAPMGR_RAY=$PWD/_output/ray/$ray/bin CAPMGR_RAY_VERSION=$ray \
  go test -vet=off -count=1 -v -timeout 60m -exec "$isolate" ${TESTFLAGS:-} ./test/conformance/realray "$@"
