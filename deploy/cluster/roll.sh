#!/usr/bin/env bash
# Replaces the nodes of a cluster host by host, so that clients always find one. The nodes start with the program that is now on the
# disk, and with the flags of up.sh. The roll waits until they are ready, which includes their copies. It stops with exit code 1 at a
# node that does not come back, and with 3 at a node that has lost last copies.
#
#   deploy/cluster/roll.sh [--inventory FILE]
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

read_secret
for i in "${!host[@]}"; do
  status=0
  said=$(on "$i" roll) || status=$?
  if ((status == lost_copies)); then
    say "${host[i]}: the roll has stopped there, because a node has lost last copies; the hosts after it are as before." \
      "Check the members and their links with status.sh before you roll again" >&2
    exit "$lost_copies"
  fi
  ((status == 0)) || die "${host[i]}: the roll has stopped there; the hosts after it are as before"
  say "${host[i]}: $said"
done
