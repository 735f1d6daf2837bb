#!/usr/bin/env bash
# Replaces the nodes of a cluster host by host, so that clients always find one. The nodes start with the program that is now on the
# disk, and with the flags of up.sh. No node stops before all hosts have checked their program and its configuration.
#
#   deploy/cluster/roll.sh [--inventory FILE] [--install FILE]... [--new-secret]
#
#   --install FILE   copies a new archive, or a new program of your own, to the hosts. A host that fails gets its previous release back.
#   --new-secret     changes the secret to that of ~/.config/gossamer/secret. A cluster_secret in the configuration must be the same.
#
# The exit code is 0 if all nodes were replaced, and are ready and linked. It is 3 if a node has lost last copies, and otherwise 1.
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"
read_own_secret
read_install_files

begin_facts() { begin_call "$1" facts ''; }
begin_check() { begin_call "$1" check_roll; }

# stop_at HOST-NUMBER EXIT-CODE
stop_at() {
  local rest="${host[$1]}: the roll has stopped there"
  (($2 != lost_copies)) || rest+=', because a node has lost last copies'
  (($2 != no_answer)) || rest+=', because the connection was lost. That host finishes its step by itself'
  ((${#rolled[@]} == 0)) || rest+=". Rolled: $(names_of "${rolled[@]}")"
  ((${#waiting[@]} == 0)) || rest+=". As before: $(names_of "${waiting[@]}")"
  survey
  problems=$(problems)
  if [[ -z $problems ]]; then report_cluster; else show_problems "$problems"; fi
  say "$rest" >&2
  (($2 != lost_copies)) || exit "$lost_copies"
  exit 1
}

begin
lock_all_hosts
call_each begin_facts "${!host[@]}"
require facts "cannot be used" "${!host[@]}"
survey
require survey "cannot be used" "${!host[@]}"
# Hosts that lack nodes come first, because the new release may mend them, and no other host should stop a node before.
impaired=() sound=()
for i in "${!host[@]}"; do
  is_up "$i" || fail "${host[i]} is down: nothing to replace. Start it with up.sh, or remove it from the inventory"
  [[ $(problems_of "$i") != *'but the inventory has'* ]] || fail "$(problems_of "$i" | sed -n 1p): run down.sh --host and up.sh for it"
  if [[ -n $(problems_of "$i") ]]; then impaired+=("$i"); else sound+=("$i"); fi
done
copy_files "${!host[@]}"
call_each begin_check "${!host[@]}"
require check_roll "could not start its nodes again" "${!host[@]}"
[[ $changes_secret == no ]] || spread_own_secret
require_configured_keys
choose_secret
await_cluster "${impaired[@]}" || fail "the nodes are not one whole cluster"
share_secret

rolled=() waiting=("${impaired[@]}" "${sound[@]}")
for i in "${impaired[@]}" "${sound[@]}"; do
  waiting=("${waiting[@]:1}") impaired=("${impaired[@]:1}")
  outcome="${host[i]} finishes its step by itself, and the cluster serves. Run this again to replace all nodes"
  call "$i" roll "$(may_restore)"
  report "$i" roll || stop_at "$i" $?
  if ! await_cluster "${impaired[@]}"; then
    [[ $(problems) != *' does not answer'* ]] || stop_at "$i" 1  # That is no fault of the new release.
    call "$i" restore "$(may_restore)"
    report "$i" restore || stop_at "$i" $?
    stop_at "$i" 1
  fi
  rolled+=("$i")
done
report_cluster
