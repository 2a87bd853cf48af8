#!/usr/bin/env bash
# Installs Ray's wheel into an environment of its own below _output. Says why, and fails, where that cannot be.
#
#   test/conformance/ray/install.sh 2.60.0   once
#   test/conformance/ray/install.sh newest   and again when there is a newer one
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../../.."
version=$1
home=$PWD/_output/ray/$version

skip() {
  echo "skipped    tests on a real Ray: $1"
  exit 1
}

if [[ ! -e $home/complete ]]; then
  command -v python3 >/dev/null || skip 'python3 is missing'
  rm -rf "$home"; mkdir -p "${home%/*}"
  python3 -m venv "$home" >"$home.log" 2>&1 || skip "python3 makes no virtual environment; see $home.log"
fi
if [[ $version == newest || ! -e $home/complete ]]; then
  package=ray==$version
  [[ $version == newest ]] && package=ray
  "$home/bin/pip" install --quiet --disable-pip-version-check --upgrade "$package" >"$home.log" 2>&1 \
    || skip "pip does not install $package; see $home.log"
  touch "$home/complete"
fi
"$home/bin/python" -c 'import ray' 2>"$home.log" || skip "ray cannot be imported; see $home.log"
