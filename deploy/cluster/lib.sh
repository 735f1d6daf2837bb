#!/usr/bin/env bash
# What the scripts of this folder share: their messages, their options, and the files below.
# shellcheck disable=SC2034  # the scripts use the variables
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tool=$(basename "$0")

say() { echo "$tool: $*"; }
die() {
  echo "$tool: $*" >&2
  exit 1
}

# shellcheck source=deploy/cluster/needs.sh
source "$here/needs.sh"
lacks=$(lacking_needs awk mktemp xargs)
[[ -z $lacks ]] || die "this machine lacks $lacks"

lost_copies=3  # The program, agent.sh and these scripts exit with this code after a stop that has lost last copies.
default_program=${GOSSAMER_PROGRAM:-}
install_files=()
chosen_hosts=()
changes_secret=no
goes_back=no
is_forced=no

# shellcheck source=deploy/cluster/inventory.sh
source "$here/inventory.sh"
# shellcheck source=deploy/cluster/remote.sh
source "$here/remote.sh"
# shellcheck source=deploy/cluster/survey.sh
source "$here/survey.sh"
# shellcheck source=deploy/cluster/secret.sh
source "$here/secret.sh"
# shellcheck source=deploy/cluster/release.sh
source "$here/release.sh"

# options "$@": --inventory FILE, or --nodes N and --port N for this machine
options() {
  local count=3 client_port=3000
  while [[ $# -gt 0 ]]; do
    [[ -n ${2:-} || " --inventory --nodes --port --program --install --host " != *" $1 "* ]] || die "$1 needs a value"
    case $tool:$1 in
      *:--inventory) read_inventory "$2" ;;
      *:--nodes) count=$2 ;;
      *:--port) client_port=$2 ;;
      *:--program) default_program=$2 ;;
      up.sh:--install | roll.sh:--install) install_files+=("$2") ;;
      down.sh:--host) chosen_hosts+=("$2") ;;
      down.sh:--force) is_forced=yes && shift && continue ;;
      roll.sh:--back) goes_back=yes && shift && continue ;;
      roll.sh:--new-secret) changes_secret=yes && shift && continue ;;
      *:-h | *:--help) sed -n '2,/^source /{/^# shellcheck/d;s/^# \{0,1\}//p}' "$0"; exit 0 ;;
      *) die "unknown option $1: see $tool --help" ;;
    esac
    shift 2
  done
  [[ -z $inventory ]] || return 0
  add_host "$tool" host=local "nodes=$count" "port=$client_port"
  cluster_port[0]='' ops_port[0]=''  # any free ones: nobody else needs to know them
}

# names_of HOST-NUMBER...: prints the names of these hosts, with commas.
names_of() {
  local i names=''
  for i; do names+=", ${host[i]}"; done
  echo "${names:2}"
}
