#!/usr/bin/env bash
# Runs a go command that compiles packages, and reports its progress every 15 seconds. A quick build prints nothing.
#
#   tools/progress.sh NAME COMMAND ARGUMENTS...
#
# For example, `tools/progress.sh capmgr build ./cmd/capmgr` runs `go build ./cmd/capmgr`. The last argument names the packages.
set -euo pipefail

name=$1 command=$2
shift 2
packages=${*: -1}

# report reads the standard error of the go command, on which -v prints one line for each package that is not in the build cache.
report() {
  local line start='' compiled=0 downloaded=0 total='' last=$SECONDS
  while true; do
    if IFS= read -r -t 5 line; then
      case $start$line in
      'go: downloading '*) ((++downloaded)) ;;
      '#'* | *[:[:space:]]*) printf '%s\n' "$start$line" ;;
      *) ((++compiled)) ;;
      esac
      start=''
    elif (($? > 128)); then
      # After a timeout, read returns the part of the line that has arrived.
      start+=$line
    else
      return 0
    fi
    ((SECONDS - last >= 15)) || continue
    last=$SECONDS
    if ((compiled)); then
      : "${total:=$(go list -e -deps "$packages" | wc -l)}"
      echo "$name: compiled $compiled of at most $((total > compiled ? total : compiled)) packages in $SECONDS s"
    elif ((downloaded)); then
      echo "$name: downloading $downloaded modules"
    fi
  done
}

# The compiler is faster if it collects garbage less often.
GOGC=${GOGC:-400} go "$command" -v "$@" 2>&1 >/dev/null | report >&2
