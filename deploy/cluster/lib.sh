#!/usr/bin/env bash
# For the scripts of this folder: reads the inventory, and runs agent.sh on its hosts.
# shellcheck disable=SC2034  # the scripts use the variables
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tool=$(basename "$0")

say() { echo "$tool: $*"; }
die() {
  echo "$tool: $*" >&2
  exit 1
}

lost_copies=3  # The program, agent.sh and these scripts exit with this code after a stop that has lost last copies.

# The columns of the inventory, one array for each.
known="host address port nodes cluster-port spare-port ops-host ops-port role program flags"
host=() address=() port=() nodes=() cluster_port=() spare_port=() ops_host=() ops_port=() role=() program=() flags=()
inventory=
default_program=${GOSSAMER_PROGRAM:-}

# add_host PLACE key=value...: PLACE is for messages, as hosts.txt:3
add_host() {
  local place=$1 pair key value i=${#host[@]} other given=' '
  shift
  host[i]='' address[i]='' port[i]=3000 nodes[i]=2 cluster_port[i]=7946 spare_port[i]='' ops_host[i]=127.0.0.1 ops_port[i]=9464
  role[i]=seed program[i]='' flags[i]=''
  for pair in "$@"; do
    key=${pair%%=*} value=${pair#*=}
    [[ $pair == *=* ]] || die "$place: '$pair': must be key=value, without blanks"
    [[ " $known " == *" $key "* ]] || die "$place: unknown key '$key': known are $known"
    [[ $given != *" $key "* ]] || die "$place: $key is there twice"
    given+="$key "
    case $key in
      nodes) [[ $value =~ ^[1-9][0-9]?$ && $value -le 64 ]] || die "$place: nodes=$value: must be a number from 1 to 64" ;;
      port | cluster-port | spare-port | ops-port)
        [[ $value =~ ^[1-9][0-9]{0,4}$ && $value -le 65535 ]] || die "$place: $key=$value: must be a number from 1 to 65535" ;;
      role) [[ $value == seed || $value == node ]] || die "$place: role=$value: must be seed or node" ;;
    esac
    declare -n column=${key//-/_}
    column[i]=$value
  done
  [[ -n ${host[i]} ]] || die "$place: host= is missing: a name for ssh, or local"
  [[ -n ${address[i]} ]] || address[i]=127.0.0.1
  for ((other = 0; other < i; ++other)); do
    [[ ${host[other]} != "${host[i]}" ]] || die "$place: ${host[i]} is there twice: give it more nodes="
    [[ ${address[other]} != "${address[i]}" ]] || die "$place: ${host[other]} has the address ${address[i]} too"
  done
}

# text_of FILE: prints it without byte order marks and with LF between lines, however an editor has saved it.
text_of() {
  local bytes decode=(cat)
  bytes=$(base64 < "$1") || return 1  # a pipe can be read only once, and a variable cannot hold the zeros of UTF-16
  case $(base64 -d <<< "${bytes:0:4}" | od -An -tx1) in
    ' ff fe'* | ' fe ff'*) decode=(iconv -f UTF-16 -t UTF-8) ;;
  esac
  base64 -d <<< "$bytes" | "${decode[@]}" | tr -d '\0' | LC_ALL=C sed $'s/^\xef\xbb\xbf//; s/\r*$//' | tr '\r' '\n'
}

# without_comment LINE: prints it up to the first # that begins a word outside of quotes.
without_comment() {
  local LC_ALL=C  # bytes, so that the encoding does not matter
  local quoted="\\\\.|\"[^\"]*\"|'[^']*'" plain="^[:blank:]\"'\\\\"
  local before="^([[:blank:]]*(([$plain#]|$quoted)([$plain]|$quoted)*[[:blank:]]+)*)#"
  if [[ $1 =~ $before ]]; then printf '%s\n' "${BASH_REMATCH[1]}"; else printf '%s\n' "$1"; fi
}

read_inventory() {
  local text lines line number=0 words i
  [[ -r $1 && ! -d $1 ]] || die "$1: cannot be read"
  inventory=$1
  text=$(text_of "$1") || die "$1: cannot be read as text: save it as UTF-8"
  mapfile -t lines <<< "$text"
  for line in "${lines[@]}"; do
    number=$((number + 1))
    [[ $line =~ ^[[:space:]]*(#|$) ]] && continue
    # Quotes as in a shell, but nothing is expanded.
    words=$(without_comment "$line" | xargs -n 1 printf '%s\n' 2> /dev/null) || die "$1:$number: a quote is not closed"
    mapfile -t words <<< "$words"
    for ((i = 0; i < ${#words[@]}; ++i)); do
      [[ ${words[i]} == \#* ]] && words=("${words[@]:0:i}")
    done
    add_host "$1:$number" "${words[@]}"
  done
  [[ ${#host[@]} -gt 0 ]] || die "$1: no host is in it"
}

# options "$@": --inventory FILE, or --nodes N and --port N for this machine
options() {
  local count=3 at=3000
  while [[ $# -gt 0 ]]; do
    case $1 in
      --inventory) read_inventory "${2:?$1 needs a file}"; shift 2 ;;
      --nodes) count=${2:?$1 needs a number}; shift 2 ;;
      --port) at=${2:?$1 needs a number}; shift 2 ;;
      --program) default_program=${2:?$1 needs a path}; shift 2 ;;
      -h | --help) sed -n '2,/^source /{/^# shellcheck/d;s/^# \{0,1\}//p}' "$0"; exit 0 ;;
      *) die "unknown option $1: --inventory FILE, --nodes N, --port N, --program PATH" ;;
    esac
  done
  [[ -z $inventory ]] || return 0
  add_host "$tool" host=local "nodes=$count" "port=$at"
  cluster_port[0]='' ops_port[0]=''  # any free ones: nobody else needs to know them
}

# Made once, and the same for all hosts. It is not read by text_of: a byte order mark may be part of the key of running nodes.
read_secret() {
  local mode file=${XDG_CONFIG_HOME:-$HOME/.config}/gossamer/secret
  if [[ ! -e $file ]]; then
    (umask 077 && mkdir -p "$(dirname "$file")" && openssl rand -base64 32 > "$file")
    say "made the secret $file"
  fi
  mode=$(stat -L -c %a "$file")
  ((!(8#$mode & 8#004))) || die "$file: others may read it: chmod 600 $file"
  ((!(8#$mode & 8#023))) || die "$file: its group may change it, or others may use it: chmod 600 $file"
  secret=$(< "$file")
}

# on HOST-NUMBER command...: runs a command of agent.sh there. `secret` goes with the script, because
# everybody can read arguments.
on() {
  local i=$1 script
  shift
  script=$(printf 'secret=%q\n' "${secret:-}"; cat "$here/agent.sh")
  if [[ ${host[i]} == local ]]; then
    bash -s -- "$@" <<< "$script"
  else
    # ssh hands one text to a shell.
    ssh -o BatchMode=yes -o ConnectTimeout=10 "${host[i]}" "bash -s -- $(printf '%q ' "$@")" <<< "$script"
  fi
}
