#!/usr/bin/env bash
# Runs clusters of real programs. `tests/run.sh` does so with --ci.
#
#   tests/cluster/run.sh --ci [--repeat N] [--seed N] [--only NAME]   each case with 3 nodes
#   tests/cluster/run.sh --all [--deaths N] [--minutes N]             also 5 nodes, and measurements
#   tests/cluster/run.sh CASE... [--nodes 3,5] [--seed N] [--repeat N] [--clients N]
#                                                                     cases of traffic.mjs: clients that talk meanwhile
#   tests/cluster/run.sh forward relay [the same]                     all of them behind a balancer: with polling only, or
#                                                                     with WebSockets that land on another node
#   tests/cluster/run.sh launch [CASE...] [--nodes N] [--clients N] [--rate N] [--repeat N]
#                                                                     `gossamer cluster`, with all or some cases of launch.mjs
#   tests/cluster/run.sh links [CASE...] [--repeat N] [--jobs N]      faults of links, in network namespaces
#   tests/cluster/run.sh roll [CASE...] [--repeat N]                  from the previous release to this version
#
# GOSSAMER_PROGRAM, GOSSAMER_HELD_NODE, SERVER_BIN (examples/conformance), CUSTOM_ACTOR_*BIN and MATCHMAKER_BIN are the programs; by
# default those of build/dev.
set -euo pipefail
folder=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
build=$folder/../../build/dev
export GOSSAMER_PROGRAM=${GOSSAMER_PROGRAM:-$build/gateway/gossamer}
export GOSSAMER_HELD_NODE=${GOSSAMER_HELD_NODE:-$build/tests/cluster/held_node}
export SERVER_BIN=${SERVER_BIN:-$build/examples/conformance/conformance}
export CUSTOM_ACTOR_BIN=${CUSTOM_ACTOR_BIN:-$build/examples/custom_actor/custom_actor_front}
export CUSTOM_ACTOR_WORKER_BIN=${CUSTOM_ACTOR_WORKER_BIN:-$build/examples/custom_actor/custom_actor_worker}
export MATCHMAKER_BIN=${MATCHMAKER_BIN:-$build/examples/matchmaker/matchmaker}
if [[ ! ${1:-} =~ ^[a-z] ]]; then exec python3 -B "$folder/cases.py" "$@"; fi
if [[ $1 == links || $1 == roll ]]; then exec node "$folder/$1.mjs" "${@:2}"; fi

# Names come first, then flags. Names of the same program run in one call.
names=()
while [[ ${1:-} =~ ^[a-z] ]]; do
  names+=("$1")
  shift
done
cases=()
launches=no
for name in "${names[@]}"; do
  case $name in
    forward) node "$folder/traffic.mjs" --balanced --upgrades no "$@" ;;
    relay) node "$folder/traffic.mjs" --balanced --upgrades yes "$@" ;;
    launch) launches=yes ;;
    *) cases+=("$name") ;;
  esac
done
if [[ $launches == yes ]]; then
  node "$folder/launch.mjs" "${cases[@]}" "$@"
elif [[ ${#cases[@]} -gt 0 ]]; then
  node "$folder/traffic.mjs" "${cases[@]}" "$@"
fi
