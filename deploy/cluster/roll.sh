#!/usr/bin/env bash
# Replaces the nodes of a cluster host by host, so that clients always find one. The nodes start with the program that is now on the
# disk, and with the flags of up.sh. No node stops before all hosts have checked their program and its configuration.
# The new nodes of the first host must stay up for 30 s before the next host begins, and those of the others for 10 s.
#
#   deploy/cluster/roll.sh [--inventory FILE] [--install FILE]... [--back] [--new-secret]
#
#   --install FILE   copies a new archive, or a new program of your own, to the hosts. If one fails, all get their previous release back.
#   --back           returns to the release before the last --install.
#   --new-secret     changes the secret to that of ~/.config/gossamer/secret. A cluster_secret in the configuration must be the same.
#
# The exit code is 0 if all nodes were replaced, and are ready and linked. It is 3 if a node has lost last copies, and otherwise 1.
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"
[[ $goes_back == no || ${#install_files[@]} == 0 ]] || die "give --back or --install, not both"
read_own_secret
[[ $goes_back == yes ]] || read_install_files

# In this many seconds, the shipped balancers have taken a host back, so the next one may close its port.
up_time=${GOSSAMER_INTERNAL_UP_TIME:-10}

begin_facts() { begin_call "$1" facts ''; }
begin_check() { begin_call "$1" check_roll; }

# stay_up SECONDS: returns 0 if the cluster stays whole for so long, and all `new_nodes` still run.
stay_up() {
  local deadline=$((SECONDS + $1)) i
  while true; do
    for i in "${!new_nodes[@]}"; do
      [[ $(field "$i" survey node_pids) != "${new_nodes[i]}" ]] || continue
      say "${host[i]}: a new node has ended. The log there says why" >&2
      return 1
    done
    ((SECONDS < deadline)) || return 0
    sleep "$((deadline - SECONDS < 5 ? 1 : 4))"
    await_cluster "${impaired[@]}" || return 1
  done
}

# stop_at HOST-NUMBER EXIT-CODE
stop_at() {
  local rest="${host[$1]}: the roll has stopped there"
  (($2 != lost_copies)) || rest+=', because a node has lost last copies'
  (($2 != no_answer)) || rest+=', because the connection was lost. That host finishes its step by itself'
  ((${#rolled[@]} == 0)) || rest+=". Rolled: $(names_of "${rolled[@]}")"
  ((${#restored[@]} == 0)) || rest+=". Restored: $(names_of "${restored[@]}")"
  ((${#waiting[@]} == 0)) || rest+=". As before: $(names_of "${waiting[@]}")"
  survey
  problems=$(problems)
  if [[ -z $problems ]]; then report_cluster; else show_problems "$problems"; fi
  check_archives || true
  say "$rest" >&2
  (($2 != lost_copies)) || exit "$lost_copies"
  exit 1
}

# Ends the script after a loss, or if a host does not answer, which is no fault of the new release.
stop_unless_restorable() {
  (($2 != lost_copies && $2 != no_answer)) || stop_at "$@"
  survey
  [[ $(problems) != *' does not answer'* ]] || stop_at "$@"
}

# undo HOST-NUMBER EXIT-CODE: restores the release of this host, which has failed, and then those of the rolled hosts.
undo() {
  local i code
  stop_unless_restorable "$@"
  outcome='the hosts have different releases. Run roll.sh --back'
  [[ -z $(field "$1" roll restored) ]] || restored+=("$1")
  for i in "$1" "${rolled[@]}"; do
    # A host whose own step has failed has tried this already.
    [[ -n $(field "$i" roll installed) && $(code_of "$i" roll) == 0 ]] || continue
    ((${#restored[@]} == 0)) || sleep "$up_time"
    call "$i" restore "$(may_restore)"
    report "$i" restore && code=0 || code=$?
    if [[ -n $(field "$i" restore restored) ]]; then
      restored+=("$i")
      unset 'rolled[i]'
    fi
    stop_unless_restorable "$i" "$code"
  done
  await_cluster "$1" "${impaired[@]}" 2> /dev/null || true
  stop_at "$1" 1
}

begin
lock_all_hosts
call_each begin_facts "${!host[@]}"
require facts "cannot be used" "${!host[@]}"
survey
require survey "cannot be used" "${!host[@]}"
for i in "${!host[@]}"; do
  is_up "$i" || fail "${host[i]} is down: nothing to replace. Start it with up.sh, or remove it from the inventory"
  [[ $(problems_of "$i") != *'but the inventory has'* ]] || fail "$(problems_of "$i" | sed -n 1p): run down.sh --host and up.sh for it"
done
targets=("${!host[@]}")
if [[ $goes_back == yes ]]; then
  mapfile -t targets < <(hosts_of_last_install)
  prepare_previous "${targets[@]}"
else
  copy_files "${targets[@]}"
fi
# Hosts that lack nodes come first, because the new release may mend them, and no other host should stop a node before.
impaired=() sound=()
for i in "${targets[@]}"; do
  if [[ -n $(problems_of "$i") ]]; then impaired+=("$i"); else sound+=("$i"); fi
done
call_each begin_check "${!host[@]}"
require check_roll "could not start its nodes again" "${!host[@]}"
[[ $changes_secret == no ]] || spread_own_secret
require_configured_keys
choose_secret
await_cluster "${impaired[@]}" || fail "the nodes are not one whole cluster"
share_secret

# The indexes of `rolled` and `new_nodes` are host numbers.
rolled=() new_nodes=() restored=() waiting=("${impaired[@]}" "${sound[@]}")
for i in "${impaired[@]}" "${sound[@]}"; do
  waiting=("${waiting[@]:1}") impaired=("${impaired[@]:1}")
  outcome="${host[i]} finishes its step by itself, and the cluster serves. Run this again to replace all nodes"
  call "$i" roll "$(may_restore)"
  report "$i" roll || undo "$i" $?
  await_cluster "${impaired[@]}" || undo "$i" 1
  new_nodes[i]=$(field "$i" roll node_pids)
  seconds=$((${#rolled[@]} == 0 ? 3 * up_time : up_time))
  say "${host[i]}: its nodes must stay up for $seconds s"
  stay_up "$seconds" || undo "$i" 1
  rolled[i]=$i
done
check_archives || true
report_cluster
