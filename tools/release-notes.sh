#!/usr/bin/env bash
# Prints the section of CHANGELOG.md for one release, as the text for its release page.
#
#   tools/release-notes.sh v1.2.3 [CHANGELOG]
#
# The heading of the section must start with the version, as in "## v1.2.3" or "## v1.2.3 (2027-01-31)".
set -euo pipefail

version=${1:?usage: tools/release-notes.sh VERSION [CHANGELOG]}
changelog=${2:-$(dirname -- "${BASH_SOURCE[0]}")/../CHANGELOG.md}

notes=$(awk -v version="$version" '/^## / { inside = $2 == version; next } inside && (started += NF)' "$changelog")
if [[ -z $notes ]]; then
  echo "CHANGELOG.md has no notes for $version: rename its section \"## Unreleased\" to \"## $version\"" >&2
  exit 1
fi

# Relative links do not work on a release page, so point them to the files at the release's tag.
files=https://github.com/capmgr/capmgr/blob/$version
sed -E -e 's|]\(#|](CHANGELOG.md#|g' -e "s|]\(([^):]+)\)|]($files/\1)|g" <<<"$notes"
