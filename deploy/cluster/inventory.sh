#!/usr/bin/env bash
# Reads an inventory into one array for each of its keys. lib.sh includes this file.
# shellcheck disable=SC2034  # the scripts use the variables

# The columns of the inventory, one array for each.
known="host address port nodes cluster-port spare-port ops-host ops-port role program install flags"
host=() address=() port=() nodes=() cluster_port=() spare_port=() ops_host=() ops_port=() role=() program=() install=() flags=()
inventory=

# add_host PLACE key=value...: PLACE is for messages, as hosts.txt:3
add_host() {
  local place=$1 pair key value i=${#host[@]} other given=' '
  shift
  host[i]='' address[i]='' port[i]=3000 nodes[i]=2 cluster_port[i]=7946 spare_port[i]='' ops_host[i]=127.0.0.1 ops_port[i]=9464
  role[i]=seed program[i]='' install[i]='' flags[i]=''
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
  [[ ${host[i]} != -* ]] || die "$place: host=${host[i]}: must not begin with a dash"
  [[ -z ${program[i]} || -z ${install[i]} ]] || die "$place: give program= or install=, not both"
  [[ -n ${address[i]} ]] || address[i]=127.0.0.1
  address[i]=$(tr -d '[]' <<< "${address[i]}")
  for ((other = 0; other < i; ++other)); do
    [[ ${host[other]} != "${host[i]}" ]] || die "$place: ${host[i]} is there twice: give it more nodes="
    [[ ${address[other]} != "${address[i]}" ]] || die "$place: ${host[other]} has the address ${address[i]} too: give each host its own address="
  done
}

has_utf16_mark() {
  local LC_ALL=C
  [[ $1 == $'\xff\xfe'* || $1 == $'\xfe\xff'* ]]
}

# content_of FILE: prints it without the zero bytes that a variable cannot hold. It fails for a file in UTF-16.
content_of() {
  local content
  content=$(LC_ALL=C tr -d '\0' < "$1") || die "$1: cannot be read"
  ! has_utf16_mark "$content" ||
    die "$1: begins with a UTF-16 mark: run iconv -f UTF-16 -t UTF-8 '$1' > COPY, and replace its content with that of COPY"
  printf '%s\n' "$content"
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
  text=$(content_of "$1" | LC_ALL=C sed $'s/^\xef\xbb\xbf//; s/\r*$//' | LC_ALL=C tr '\r' '\n') || exit 1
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
