#!/usr/bin/env bash
# Ends a cluster, host by host. The exit code is 1 if a host does not answer, or else 3 if a node has lost last copies.
#
#   deploy/cluster/down.sh [--inventory FILE]
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

code=0
for i in "${!host[@]}"; do
  status=0
  said=$(on "$i" down) || status=$?
  if ((status == lost_copies)); then
    said+=", but a node has lost last copies, which the remaining members did not take"
    ((code != 0)) || code=$lost_copies
  elif ((status != 0)); then
    code=1
  fi
  say "${host[i]}: ${said:-does not answer}"
done
exit "$code"
