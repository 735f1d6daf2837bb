#!/usr/bin/env bash
# The part of agent.sh that describes the host and its nodes.
# shellcheck disable=SC2154  # agent.sh sets the variables

# Prints the pids of the supervisor's children.
node_pids() { grep -lsx "PPid:.$pid" /proc/[0-9]*/status | cut -d/ -f3 || true; }

# variable_of_nodes NAME: prints its value for each node. A program with capabilities hides them.
variable_of_nodes() {
  local child
  for child in $(node_pids); do sed -zn "s/^$1=//p" "/proc/$child/environ" 2> /dev/null | tr '\0' '\n' || true; done
}

control_folder() {
  local folder
  folder=$(variable_of_nodes GOSSAMER_CLUSTER_CONTROL_DIR | tail -n 1)
  echo "${folder:-$state/run}"
}

node_names() {
  local socket
  for socket in "$(control_folder)"/*.sock; do [[ ! -S $socket ]] || basename "$socket" .sock; done
}

# The file at the supervisor's path may be a broken release, so this runs the supervisor's own program where that is possible.
ask_node() {
  local program=/proc/$pid/exe
  [[ -r $program && $(readlink "$program") != */glibc/gossamer* && $(readlink "$program") != */libexec/gossamer* ]] || program=$supervisor
  timeout 10 "$program" "$@" --dir "$(control_folder)"
}

node_count() { printf '%s\n' "${arguments[@]}" | sed -n 's/^--nodes=//p' | sed -n 1p; }

# Prints a line for each node whose /readyz does not answer with 200.
unready_nodes() {
  local endpoint ip answer
  for endpoint in $(variable_of_nodes GOSSAMER_OPS_LISTEN | sort -u); do
    ip=${endpoint%:*}
    # shellcheck disable=SC2016  # the inner shell expands the arguments
    answer=$(timeout 5 "$BASH" -c 'exec 3<> "/dev/tcp/$1/$2" && printf "GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 && cat <&3' \
      readyz "${ip//[][]/}" "${endpoint##*:}" 2> /dev/null) || true
    [[ $answer == HTTP/1.?' 200 '* ]] || echo "the node with the operators' port $endpoint is not ready${answer:+: ${answer##*$'\n'}}"
  done
}

# members_of NODE: prints the id, the link, the address and the name of the node itself, and then of each member that is up.
members_of() {
  ask_node members --json --node "$1" 2> /dev/null | grep -o '{"name":[^}]*}' |
    sed -n 's/^{"name":"\([^"]*\)".*"id":"\([^"]*\)".*"address":"\([^"]*\)".*"state":"up".*"link":\([a-z]*\).*/\2 \4 \3 \1/p'
}

# Waits until all nodes answer. It waits only a little for their readiness, because that may need the roll.
await_nodes() {
  local deadline=$((SECONDS + start_time)) ready_deadline=$((SECONDS + 15)) node count
  while pid_of > /dev/null && ((SECONDS < deadline)); do
    count=0
    for node in $(node_names); do if members_of "$node" > /dev/null; then count=$((count + 1)); fi; done
    if ((count >= $(node_count))) && [[ $SECONDS -ge $ready_deadline || -z $(unready_nodes) ]]; then return 0; fi
    sleep 0.3
  done
  return 1
}

# The fields `node ID ADDRESS`, `sees ID OTHER-ID LINK ADDRESS NAME` and `keys NODE FINGERPRINT...` come for each node that answers.
do_survey() {
  local node members id endpoint lines
  [[ ! -e $state/migrated ]] || tell migrated "$(< "$state/migrated")"
  read_supervisor || return 0
  tell pid "$pid"
  tell count "$(node_count)"
  tell node_pids "$(node_pids)"
  tell arguments "${arguments[*]}"
  tell_release
  uses_stored_secret || tell has_own_secret yes
  for node in $(node_names); do
    if ! members=$(members_of "$node") || [[ -z $members ]]; then continue; fi
    read -r id _ endpoint _ <<< "$members"
    tell node "$id $endpoint"
    tell sees "$id ${members//$'\n'/$'\n'$id }"
    if lines=$(ask_node keyring --node "$node"); then tell keys "$node $lines"; fi
  done
  ! is_frozen || tell unready "its supervisor is stopped"
  lines=$(unready_nodes)
  [[ -z $lines ]] || tell unready "$lines"
  if lines=$(ask_node members 2> /dev/null); then tell table "$lines"; fi
}

# Tells the names of the host's nodes and of their votes, and what one node knows of the members and the voters.
do_reach() {
  local node json key answer=''
  read_supervisor || return 0
  for node in $(node_names); do
    json=$(ask_node members --json --node "$node" 2> /dev/null) || continue
    tell own_node "$(sed -n 's/^{"self":{"name":"\([^"]*\)".*/\1/p' <<< "$json")"
    tell own_vote "$(sed -n 's/^{"self":{[^}]*"host":"\([^"]*\)".*/\1/p' <<< "$json")"
    answer=$json
  done
  tell members_min "$(sed -n 's/.*"members_min":\([0-9]*\).*/\1/p' <<< "$answer")"
  for key in voters missing; do tell "$key" "$(sed -n "s/.*\"$key\":\[\([^]]*\)\].*/\1/p" <<< "$answer" | tr -d '"' | tr , '\n')"; done
  tell member "$(grep -o '{"name":[^}]*}' <<< "$answer" | sed -n 's/^{"name":"\([^"]*\)".*"state":"up","leaving":false,"link":true.*/\1/p')"
}

# facts PROGRAM NAME...: tells what a start needs to know, and the address of each name unless that is only a loopback address.
do_facts() {
  local name part ip file
  [[ ! -s $state/secret ]] || tell secret "$(base64 -w 0 "$state/secret")"
  [[ ! -e $state/peers ]] || tell peers "$(< "$state/peers")"
  for part in gossamer app; do [[ ! -e $release/$part.sum ]] || tell "$part" "$(< "$release/$part.sum")"; done
  if [[ -n $1 ]] && { ! file=$(command -v "$1") || ! is_own_program "$file"; }; then
    tell names_supervisor yes
  elif [[ ! -e $release/gossamer ]] && ! command -v gossamer > /dev/null; then
    tell is_bare yes
  fi
  for name in "${@:2}"; do
    ip=$({ getent ahostsv4 "$name"; getent ahostsv6 "$name"; } | cut -d' ' -f1 | grep -v '^127\.\|^::\|^fe80' | sed -n 1p) || true
    [[ -z $ip ]] || tell address "$name $ip"
  done
}

do_store_peers() { printf '%s\n' "$@" | write_whole "$state/peers"; }
