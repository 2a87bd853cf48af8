#!/usr/bin/env bash
# Writes the directory of a version that is about to be released. tools/prepare-release.sh runs it.
#
#   test/conformance/releases/record.sh v1.2.3
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../../.."

version=${1:?usage: test/conformance/releases/record.sh VERSION}
dir=test/conformance/releases/$version
last=$(awk -F '"' '/^const Last/ { print $2 }' test/conformance/releases/doc.go)
mkdir "$dir" # fails for a version that was recorded
for example in eks autoscaler; do
  cp "deploy/$example/config.yaml" "$dir/config-$example.yaml"
done
cp deploy/chart/values.yaml docs/simulate/cluster.json "test/conformance/releases/$last/state.yaml" "$dir"
go test -count=1 ./test/conformance/releases -run 'TestNames|TestGoAPI' -record "$version"
go test -count=1 ./pkg/cli/admin -run TestReleasedFlags -record "$version"
make demo-programs
go test -count=1 ./test/e2e -run TestRecordRelease -record "$version"
echo "If $version stores something that $last did not and that is missing in $dir/written.yaml, add it to $dir/state.yaml"
