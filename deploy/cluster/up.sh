#!/usr/bin/env bash
# Starts a cluster: several nodes on this machine, or on the hosts of an inventory, over ssh.
#
#   deploy/cluster/up.sh [--nodes N] [--port N]     N nodes here (default: 3, behind port 3000). The chat listens on loopback.
#   deploy/cluster/up.sh --inventory FILE           see docs/cluster.md. Even the chat listens on all addresses, unless it has a `host`.
#
#   --install FILE   copies the archive of `deploy/package.sh --tarball`, or a program of your own, to the hosts. You may give both.
#                    For hosts without gossamer, the script builds that archive by itself.
#   --program PATH   runs this program of the hosts, instead of their `gossamer`.
#
# Hosts that are up stay as they are. With an inventory, the nodes start again after a reboot, where systemd allows that.
# The exit code is 0 if all listed nodes are ready and linked, and have the same archive. Otherwise it is 1. If they are not ready and
# linked, the hosts that this call has started are down again.
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"
read_own_secret
read_install_files

built=$here/../../build/quickstart/gateway/gossamer
if [[ -z $default_program$inventory${archive[0]} ]] && ! command -v gossamer > /dev/null; then
  [[ -x $built ]] || "$here/../quickstart.sh" --build-only
  default_program=$(realpath "$built")
fi

is_ip() { [[ $1 =~ ^[0-9.]+$ || $1 == *:* ]]; }
is_loopback() { [[ $1 == 127.* || $1 == ::1 ]]; }

begin_facts() {
  local name names=()
  for name in "${address[@]}"; do is_ip "$name" || names+=("$name"); done
  begin_call "$1" facts "${program[$1]:-$default_program}" "${names[@]}"
}

# A host often knows its own name only as a loopback address, so the answers of the others count too.
resolve_addresses() {
  local i other ip loopback_hosts=()
  for i in "${!host[@]}"; do
    if ! is_ip "${address[i]}"; then
      ip=$(for other in "$i" "${!host[@]}"; do field "$other" facts address; done | awk -v name="${address[i]}" '$1 == name && !n++ { print $2 }')
      [[ -n $ip || ${address[i]} == localhost ]] || fail "${host[i]}: no host knows an address for ${address[i]} that others can reach"
      address[i]=${ip:-127.0.0.1}
    fi
    if is_loopback "${address[i]}"; then loopback_hosts+=("$i"); fi
  done
  ((${#loopback_hosts[@]} % ${#host[@]} == 0)) ||
    fail "$(names_of "${loopback_hosts[@]}"): the other hosts cannot reach a loopback address: set address= in $inventory"
}

provide_gossamer() {
  local i file=''
  for i; do
    [[ -z ${archive[i]} || -z $(field "$i" facts names_supervisor) ]] ||
      fail "${host[i]} would run ${program[i]:-$default_program}, and not the archive: leave out one of them"
    [[ -z ${archive[i]} && -n $(field "$i" facts is_bare) ]] || continue
    if [[ -z $file ]]; then
      say "${host[i]} has no gossamer, so its archive is built now"
      file=$("$here/../package.sh" --tarball) || fail "the archive cannot be built"
    fi
    add_file "$i" "$file"
  done
}

# flags_for HOST-NUMBER: sets `own_flags` and `seeds` for the host's supervisor, and `words` for its nodes.
flags_for() {
  local i=$1 other ip name=node
  seeds=()
  for other in "${!host[@]}"; do
    ip=${address[other]}
    [[ $ip != *:* ]] || ip="[$ip]"
    [[ $other == "$i" || ${role[other]} == node ]] || seeds+=("--cluster-join=$ip:${cluster_port[other]}")
  done
  [[ ${host[i]} == local ]] || name=${host[i]#*@}-
  ((${#name} <= 40)) || name=${name:0:32}-$(sha256sum <<< "$name" | cut -c 1-6)-  # A node's name has at most 64 bytes.
  read -ra words <<< "${flags[i]}"
  own_flags=("--name=$name" "--nodes=${nodes[i]}" "--port=${port[i]}" "--cluster-host=${address[i]}"
    ${cluster_port[i]:+"--cluster-port=${cluster_port[i]}"} "--ops-host=${ops_host[i]}" ${ops_port[i]:+"--ops-port=${ops_port[i]}"}
    ${spare_port[i]:+"--spare-port=${spare_port[i]}"})
}

# begin_with_flags HOST-NUMBER COMMAND
begin_with_flags() {
  flags_for "$1"
  begin_call "$1" "$2" "${program[$1]:-$default_program}" ${inventory:+--host=::} "${own_flags[@]}" "${seeds[@]}" -- "${words[@]}"
}
begin_check() { begin_with_flags "$1" check_start; }
begin_starting_at_boot() { begin_call "$1" start_at_boot; }
begin_start() { begin_with_flags "$1" up; }

report_running_host() {
  local arguments
  say "${host[$1]}: was up already, pid $(field "$1" survey pid)$([[ -z ${archive[$1]}${app[$1]} ]] || echo ". Nothing is installed on a running host")"
  flags_for "$1"
  arguments=$(field "$1" survey arguments)
  [[ $arguments == *"${own_flags[*]} --"*"${words[*]}" ]] ||
    say "${host[$1]}: runs with other settings than those given now. To apply them, run down.sh --host ${host[$1]} and up.sh"
}

# undo CAUSE: ends what this call has started, so that no part of a cluster serves alone.
undo() {
  local i left=()
  survey
  for i in "${stopped[@]}"; do
    call "$i" down
    if report "$i" down; then
      call "$i" restore "$(may_restore)"
      report "$i" restore || true
    else
      left+=("$i")
    fi
  done
  outcome='the hosts that were down are down again'
  ((${#left[@]} == 0)) || outcome="check $(names_of "${left[@]}") with status.sh"
  fail "$1"
}

begin
lock_all_hosts
call_each begin_facts "${!host[@]}"
require facts "cannot be used" "${!host[@]}"
resolve_addresses
survey
require survey "cannot be used" "${!host[@]}"
stopped=()
for i in "${!host[@]}"; do
  if is_up "$i"; then report_running_host "$i"; else stopped+=("$i"); fi
done

if ((${#stopped[@]} > 0)); then
  provide_gossamer "${stopped[@]}"
  copy_files "${stopped[@]}"
  call_each begin_check "${stopped[@]}"
  require check_start "cannot start" "${stopped[@]}"
  choose_secret
  share_secret
  outcome="$(names_of "${stopped[@]}") may be starting: run this again"
  # The hosts start together, because their nodes may wait for a majority of them.
  call_each begin_start "${stopped[@]}"
  failed=()
  for i in "${stopped[@]}"; do report "$i" up || failed+=("$i"); done
  ((${#failed[@]} == 0)) || undo "$(names_of "${failed[@]}") cannot start"
fi
# shellcheck disable=SC2119  # no host may lack nodes
if ! await_cluster; then
  ((${#stopped[@]} > 0)) || fail "the nodes are not one whole cluster"
  undo "the nodes are not one whole cluster"
fi
call_each begin_storing_peers "${!host[@]}"
for i in "${!host[@]}"; do say "${host[i]}: $(release_text "$i")"; done
report_cluster
if [[ -n $inventory ]]; then
  outcome='the nodes serve'
  call_each begin_starting_at_boot "${!host[@]}"
  require start_at_boot "would not start after a reboot" "${!host[@]}"
else
  say "these nodes do not survive a reboot. For that, give an inventory, or use the systemd units: docs/operations.md#systemd"
fi
check_archives
