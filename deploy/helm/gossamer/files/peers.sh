#!/usr/bin/env bash
# Keeps pods that start together from forming separate clusters. A node that finds nobody is ready after 5 s, but the cluster's
# DNS may cache a missing or old answer for 30 s.
#
#   peers.sh wait NAME SECONDS     in the init container: waits for a current answer of the headless service NAME, and stores it
#   peers.sh follow NAME SECONDS   the same for a pod without a volume beside a keeper: fails unless the answer has a running node.
#                                  So the keeper starts first, and every node gets its revoked users.
#   peers.sh seeds                 for the node: prints that answer, since its own lookup may reach a DNS server with an older one
#
# GOSSAMER_CLUSTER_LISTEN is the pod's address.
set -uo pipefail

stored=/tmp/peers
stored_for_s=120

has_running_node() {
  local address
  for address; do
    timeout 1 bash -c ": <> /dev/tcp/$address/7946" 2> /dev/null && return 0
  done
  return 1
}

# Of two pods that have each seen their own address, the one with the newer answer knows the other. A running node is enough
# too, so a pod that joins a cluster does not wait for the cache.
leads_to_the_cluster() {
  [[ " $* " == *" $GOSSAMER_CLUSTER_LISTEN "* ]] || has_running_node "${@:1:5}"
}

look_up() {
  local address kind
  timeout 10 getent ahosts "$1" | while read -r address kind _; do
    [[ $kind == STREAM ]] && printf '%s ' "$address"
  done
}

wait_for_peers() {
  local name=$1 seconds=$2 is_enough=$3 addresses
  trap 'exit 143' TERM  # process 1 ignores a signal without a handler, which would delay the pod's deletion
  while ((SECONDS < seconds)); do
    read -ra addresses <<< "$(look_up "$name")"
    if "$is_enough" "${addresses[@]}"; then
      echo "$((EPOCHSECONDS + stored_for_s)) ${addresses[*]}" > "$stored"
      echo "$name lists ${addresses[*]}"
      return
    fi
    sleep 1
  done
  return 1
}

# The stored answer expires, because other pods get those addresses later. A source without any address would count as failed.
print_seeds() {
  local expiry addresses
  echo "$GOSSAMER_CLUSTER_LISTEN"
  if [[ -e $stored ]] && read -r expiry addresses < "$stored" && ((EPOCHSECONDS < expiry)); then
    echo "$addresses"
  fi
}

case $1 in
  wait)
    wait_for_peers "$2" "$3" leads_to_the_cluster ||
      echo "$2 lists neither this pod nor a running node after $3 s; starting anyway. Check clusterDomain and the DNS." >&2 ;;
  follow)
    wait_for_peers "$2" "$3" has_running_node && exit
    echo "$2 lists no running node after $3 s, so revoked users are unknown. Check the keeper's pod, its volume and the DNS." >&2
    exit 1 ;;
  seeds) print_seeds ;;
  *) exit 2 ;;
esac
