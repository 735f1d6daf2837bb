#!/usr/bin/env bash
# Starts a cluster: several nodes on this machine, or on the hosts of an inventory, over ssh.
#
#   deploy/cluster/up.sh [--nodes N] [--port N]     N nodes here (default: 3, behind port 3000)
#   deploy/cluster/up.sh --inventory FILE           see docs/cluster.md
#
# --program PATH: instead of the `gossamer` in PATH, or else the one of the quickstart; a program that calls gossamer::launched. Hosts that are up stay as they are. If one
# cannot start, those that this call has started end again.
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

built=$here/../../build/quickstart/gateway/gossamer
if [[ -z $default_program ]]; then
  default_program=gossamer
  if [[ -z $inventory ]] && ! command -v gossamer > /dev/null; then
    [[ -x $built ]] || "$here/../quickstart.sh" --build-only
    default_program=$(realpath "$built")
  fi
fi

read_secret
started=()
for i in "${!host[@]}"; do
  seeds=()
  for other in "${!host[@]}"; do
    [[ $other == "$i" || ${role[other]} == node ]] || seeds+=("--cluster-join=${address[other]}:${cluster_port[other]}")
  done
  name=node
  [[ ${host[i]} == local ]] || name=${host[i]#*@}-
  read -ra more <<< "${flags[i]}"
  if said=$(on "$i" up "${program[i]:-$default_program}" "--name=$name" "--nodes=${nodes[i]}" "--port=${port[i]}" \
    "--cluster-host=${address[i]}" ${cluster_port[i]:+"--cluster-port=${cluster_port[i]}"} "--ops-host=${ops_host[i]}" ${ops_port[i]:+"--ops-port=${ops_port[i]}"} \
    ${spare_port[i]:+"--spare-port=${spare_port[i]}"} \
    "${seeds[@]}" -- "${more[@]}"); then
    say "${host[i]}: $said"
    [[ $said == was* ]] || started+=("$i")
    continue
  fi
  for one in "${started[@]}"; do say "${host[one]}: $(on "$one" down)"; done
  die "${host[i]} cannot start"
done
