#!/usr/bin/env bash
# Chooses the secret for the nodes that a script starts, so that the running nodes accept them. lib.sh includes this file.
# shellcheck disable=SC2154,SC2034  # the files of lib.sh share their variables

secret_file=${XDG_CONFIG_HOME:-$HOME/.config}/gossamer/secret
own_secret=
secret_note=  # A script ends with it, because an operator may believe to have changed the secret.

# The secret keeps its UTF-8 mark and its line ends, which may be part of the key of running nodes.
read_own_secret() {
  local mode
  [[ -e $secret_file ]] || return 0
  mode=$(stat -L -c %a "$secret_file")
  ((!(8#$mode & 8#004))) || die "$secret_file: others may read it: chmod 600 $secret_file"
  ((!(8#$mode & 8#023))) || die "$secret_file: its group may change it, or others may use it: chmod 600 $secret_file"
  own_secret=$(content_of "$secret_file") || exit 1
  ((${#own_secret} >= 16)) || die "$secret_file: a secret must have at least 16 bytes"
}

stored_secret_of() { field "$1" facts secret | base64 -d; }

# Prints a host and one of its nodes which has only keys that all nodes accept. That node can safely be asked to use a secret.
node_with_common_keys() {
  local i
  for i in "${!host[@]}"; do field "$i" survey keys | sed "s/^/$i /"; done | tr -d , | awk '
    { line[NR] = $0; for (k = 3; k <= NF; ++k) ++holders[$k] }
    END {
      for (n = 1; n <= NR; ++n) {
        for (k = split(line[n], words); k >= 3 && holders[words[k]] == NR; --k) continue
        if (k < 3) { print words[1], words[2]; exit }
      }
    }'
}

choose_secret_of_running_nodes() {
  local i probed_host probed_node candidates=("$own_secret")
  read -r probed_host probed_node <<< "$(node_with_common_keys)"
  for i in "${!host[@]}"; do candidates+=("$(stored_secret_of "$i")"); done
  for secret in "${candidates[@]}"; do
    [[ -n $secret && -n $probed_node ]] || continue
    call "$probed_host" try_secret "$probed_node"
    require try_secret "cannot be used" "$probed_host"
    [[ -z $(field "$probed_host" try_secret accepted) ]] || return 0
  done
  for i in "${!host[@]}"; do field "$i" survey keys | while read -r node keys; do say "${host[i]}: $node has the keys $keys" >&2; done; done
  [[ -n $probed_node ]] || fail "the nodes have different keys. Finish the change of the secret, or run down.sh --host and up.sh for the hosts that differ"
  fail "the nodes accept neither $secret_file nor a secret that their hosts have stored. Put theirs into that file"
}

# Returns 0 if the hosts' cluster had no host that the inventory lacks. Such a host may still run, with the stored secret.
is_whole_cluster() {
  local i peers peer
  for i; do
    peers=$(field "$i" facts peers)
    [[ -n $peers || ${address[i]} == 127.0.0.1 ]] || return 1
    for peer in $peers; do [[ " ${address[*]} " == *" $peer "* ]] || return 1; done
  done
}

choose_secret_of_stopped_hosts() {
  local i holders=()
  for i in "${!host[@]}"; do [[ -z $(field "$i" facts secret) ]] || holders+=("$i"); done
  if ((${#holders[@]} == 0)) && [[ -z $own_secret ]]; then
    own_secret=$(head -c 32 /dev/urandom | base64)
    (umask 077 && mkdir -p "$(dirname "$secret_file")" && echo "$own_secret" > "$secret_file.new" && mv "$secret_file.new" "$secret_file") ||
      die "cannot write $secret_file"
    say "made the secret $secret_file"
  fi
  secret=$own_secret
  if [[ -n $secret ]] && is_whole_cluster "${holders[@]}"; then return 0; fi
  secret=$(stored_secret_of "${holders[0]}")
  for i in "${holders[@]}"; do
    [[ $(stored_secret_of "$i") == "$secret" ]] ||
      fail "$(names_of "${holders[0]}" "$i") have different secrets. Delete the wrong one, which is ~/.local/state/gossamer/secret on its host"
  done
}

# Sets `secret` by the last survey. It stays empty if each host has the cluster_secret of its configuration.
choose_secret() {
  local i command has_keys=no needs_secret=no
  for i in "${!host[@]}"; do
    [[ -z $(field "$i" survey keys) ]] || has_keys=yes
    if is_up "$i"; then command=survey; else command=check_start; fi
    [[ -n $(field "$i" "$command" has_own_secret) ]] || needs_secret=yes
  done
  if [[ $needs_secret == no ]]; then
    [[ -z $own_secret || $changes_secret == yes ]] || secret_note="$secret_file is not used, because the hosts have a cluster_secret in their configuration"
    return 0
  fi
  if [[ $has_keys == yes ]]; then choose_secret_of_running_nodes; else choose_secret_of_stopped_hosts; fi
  [[ $secret != "$own_secret" ]] || return 0
  ! has_utf16_mark "$secret" ||
    fail "the hosts' secret begins with a UTF-16 mark. Put a new one into $secret_file, and run roll.sh --new-secret, or up.sh if all hosts are down"
  say "using the hosts' secret${own_secret:+, which differs from $secret_file}"
  [[ -z $own_secret ]] || secret_note="the cluster does not use $secret_file. To change to that secret, run roll.sh --new-secret"
}

# Stores the secret on the running hosts, and lets their nodes send with it, because new nodes know no other.
begin_storing_secret() { begin_call "$1" store_secret; }
share_secret() {
  local i running=()
  for i in "${!host[@]}"; do if is_up "$i" && [[ -z $(field "$i" survey has_own_secret) ]]; then running+=("$i"); fi; done
  call_each begin_storing_secret "${running[@]}"
  require store_secret "cannot take the secret" "${running[@]}"
}

# Ends the script if a host's configuration has a secret that some running node does not accept.
require_configured_keys() {
  local i other key
  for i in "${!host[@]}"; do
    key=$(field "$i" check_roll key)
    for other in "${!host[@]}"; do
      [[ -z $key || -z $(field "$other" survey keys | grep -vw "$key" || true) ]] ||
        fail "${host[other]} does not accept the cluster_secret in the configuration of ${host[i]}. To change to it, put it into $secret_file too, and run roll.sh --new-secret"
    done
  done
}

# Lets all nodes accept the operator's secret, and then send with it. They forget the old one when they are replaced.
begin_changing_keys() { begin_call "$1" change_keys "$action"; }
spread_own_secret() {
  local action further
  [[ -n $own_secret ]] || fail "--new-secret needs the file $secret_file"
  await_cluster || fail "the secret can change only while all nodes run"
  further=$(judge_links further | paste -sd' ')
  [[ -z $further ]] || fail "the inventory must list all members for a new secret, but lacks $further"
  secret=$own_secret outcome='some nodes accept both secrets: run this again'
  for action in install use; do
    call_each begin_changing_keys "${!host[@]}"
    require change_keys "cannot take the secret" "${!host[@]}"
  done
  survey
}

# Tells each host the addresses of the listed hosts, and the names of further members, for `is_whole_cluster`.
begin_storing_peers() { begin_call "$1" store_peers "${address[@]}" "$(judge_links further)"; }
