#!/usr/bin/env bash
# Installs Ray from PyPI into an environment of its own, _output/ray/NAME. If that is not possible, it says why and fails.
#
#   test/conformance/ray/install.sh 2.60.0                 installs that version, without its libraries
#   test/conformance/ray/install.sh newest                 also upgrades it when there is a newer version
#   test/conformance/ray/install.sh NAME ARGUMENTS...      passes the arguments to pip install, each time that it runs
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../../.."
name=$1
shift
home=$PWD/_output/ray/$name

fail() {
  echo "cannot install Ray: $1" >&2
  exit 1
}

if [[ ! -e $home/complete ]]; then
  command -v python3 >/dev/null || fail 'python3 is missing'
  rm -rf "$home"; mkdir -p "${home%/*}"
  python3 -m venv "$home" >"$home.log" 2>&1 || fail "python3 cannot create a virtual environment; see $home.log"
  (($#)) || set -- "ray==$name"
fi
[[ $name != newest ]] || set -- --upgrade ray
if (($#)); then
  "$home/bin/pip" install --quiet --disable-pip-version-check "$@" >"$home.log" 2>&1 ||
    fail "pip install $* failed: $(tail -n 5 "$home.log")"
  touch "$home/complete"
fi
"$home/bin/python" -c 'import ray' 2>"$home.log" || fail "ray cannot be imported; see $home.log"
