#!/usr/bin/env bash
# Makes the changes that a release needs, and leaves them for you to review and commit. tools/README.md describes them.
#
#   tools/prepare-release.sh v1.2.3               before you push the tag
#   tools/prepare-release.sh v1.2.3 --published   when the release has been published
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."

version=${1:-}
if [[ -z $version || $# -gt 2 || ${2:---published} != --published ]]; then
  echo "usage: tools/prepare-release.sh vMAJOR.MINOR.PATCH [--published]" >&2
  exit 2
fi
if [[ -n $(git status --porcelain) ]]; then
  echo "the checkout has uncommitted changes: commit or stash them first" >&2
  exit 1
fi
# These are the flags of the Makefile, so that nothing is compiled twice.
export GOWORK=off CGO_ENABLED=0 GOFLAGS='-buildvcs=false -trimpath -gcflags=all=-dwarf=false'

if [[ ${2:-} == --published ]]; then
  go run ./tools/prepare -published "$version"
  echo "The tests now upgrade from $version. Commit the changes."
  exit
fi

go run ./tools/prepare "$version"
trap 'echo "$version is only partly prepared. To start again, run: git stash --include-untracked" >&2' ERR
make generate
test/conformance/releases/record.sh "$version"
tools/release.sh "$version" --check
cat <<EOF

$version is prepared. Review the changes, and then run:

  make test
  git add --all && git commit --message 'release: $version'
  git tag $version && git push --atomic origin HEAD $version
EOF
