#!/usr/bin/env bash
# Upgrades an installation that was made without Helm, in the current context of kubectl.
#
#   deploy/upgrade.sh FILE
#
# FILE is deploy/capmgr.yaml with your image and configuration. In that file, the rules for teams only warn, so applying
# it as it is would stop enforcing them. This script applies it with the rules enforced if the cluster enforces them now.
set -euo pipefail

file=${1:?usage: deploy/upgrade.sh FILE}
manifests=$(<"$file")

# The running pods read the same ConfigMap when they restart, so an invalid configuration must not reach the cluster.
if command -v capmgr >/dev/null; then
  config=$(mktemp)
  trap 'rm -f "$config"' EXIT
  kubectl annotate --local -f - checked=true <<<"$manifests" >"$config" \
    --output='go-template={{if eq .metadata.name "capmgr-config"}}{{index .data "config.yaml"}}{{end}}'
  if [[ -s $config ]] && ! capmgr check "$config" >/dev/null; then
    echo "Nothing was applied: correct the configuration in $file." >&2
    exit 1
  fi
else
  echo "Warning: the configuration is not checked, because the command capmgr is not installed." >&2
fi

actions=$(kubectl get validatingadmissionpolicybindings capmgr-queues capmgr-gpu-pods --ignore-not-found \
  --output='jsonpath={..validationActions}')
if [[ $actions == *Deny* ]]; then
  # The chart writes the other value into a comment at the end of each line that depends on policies.enforce.
  manifests=$(sed -E 's/: [^#]* # (.*) if the rules are enforced[[:space:]]*$/: \1/' <<<"$manifests")
  if grep -q -E '^ *- Audit|validationActions:.*Audit' <<<"$manifests"; then
    echo "Nothing was applied: this cluster enforces the rules for teams, and $file would only warn." >&2
    echo "Use a copy of deploy/capmgr.yaml that still has its comments." >&2
    exit 1
  fi
  echo "This cluster enforces the rules for teams, so they stay enforced."
fi
# If capmgr was installed without --server-side, its fields have a different owner, so conflicts must be forced.
kubectl apply --server-side --force-conflicts -f - <<<"$manifests"
