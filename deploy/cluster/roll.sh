#!/usr/bin/env bash
# Replaces the nodes of a cluster host by host, so that clients always find one. Stops at the first that does not come back. The nodes
# start with the program that is now on the disk, and with the flags of up.sh.
#
#   deploy/cluster/roll.sh [--inventory FILE]
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

read_secret
for i in "${!host[@]}"; do
  said=$(on "$i" roll) || die "${host[i]}: the roll has stopped there; the hosts after it are as before"
  say "${host[i]}: $said"
done
