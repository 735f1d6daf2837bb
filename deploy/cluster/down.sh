#!/usr/bin/env bash
# Ends a cluster, host by host. The exit code is 1 if a host does not answer or must be killed, or else 3 if a node has lost last copies.
#
#   deploy/cluster/down.sh [--inventory FILE] [--host NAME]... [--force]
#
#   --host NAME   ends only this host of the inventory, unless the others would then be too few to serve.
#   --force       ends it even then.
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

targets=()
for name in "${chosen_hosts[@]}"; do
  [[ " ${host[*]} ${host[*]#*@} " == *" $name "* ]] || die "--host $name: the inventory has only $(names_of "${!host[@]}")"
done
for i in "${!host[@]}"; do
  names=" ${chosen_hosts[*]:-${host[i]}} "
  if [[ $names == *" ${host[i]} "* || $names == *" ${host[i]#*@} "* ]]; then targets+=("$i"); fi
done

begin
lock_hosts "${targets[@]}"
code=$((${#silent_hosts[@]} > 0))
for i in "${!targets[@]}"; do [[ " ${silent_hosts[*]} " != *" ${targets[i]} "* ]] || unset 'targets[i]'; done
[[ ${#chosen_hosts[@]} == 0 || $is_forced == yes ]] || require_enough_others "${targets[@]}"
for i in "${targets[@]}"; do
  outcome="${host[i]} ends by itself, and the hosts after it are as before"
  call "$i" down
  status=0
  report "$i" down || status=$?
  if ((status == lost_copies)); then
    ((code != 0)) || code=$lost_copies
  elif ((status != 0)); then
    code=1
  fi
done
exit "$code"
