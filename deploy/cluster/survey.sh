#!/usr/bin/env bash
# Asks all nodes whom they see, and decides whether they form one cluster. lib.sh includes this file.
# shellcheck disable=SC2154  # lib.sh sets the variables

link_time=20  # Nodes have this many seconds to become ready and linked.

begin_survey() { begin_call "$1" survey; }
survey() { call_each begin_survey "${!host[@]}"; }
is_up() { [[ -n $(field "$1" survey pid) ]]; }

# problems_of HOST-NUMBER: prints what is wrong with the host itself, by the last survey.
problems_of() {
  local count expected
  if (($(code_of "$1" survey) != 0)); then
    echo "${host[$1]} does not answer"
  elif ! is_up "$1"; then
    echo "${host[$1]} is down"
  else
    count=$(field "$1" survey node | wc -l)
    expected=$(field "$1" survey count)
    [[ -z $inventory ]] || ((expected >= nodes[$1])) || echo "${host[$1]} was started with nodes=$expected, but the inventory has nodes=${nodes[$1]}"
    ((count >= expected)) || echo "${host[$1]}: only $count of $expected nodes answer"
    field "$1" survey unready | while IFS= read -r line; do echo "${host[$1]}: $line"; done
  fi
}

# judge_links missing|further: prints the hosts that lack links, or the members that the inventory does not list.
judge_links() {
  local i
  for i in "${!host[@]}"; do
    echo "host ${host[i]}"
    field "$i" survey node | sed 's/^/node /'
    field "$i" survey sees | sed 's/^/sees /'
  done | awk -v wanted="$1" '
    $1 == "host" { host = $2 }
    $1 == "node" && ($2 in host_of) && wanted == "missing" { print host " and " host_of[$2] " are the same host" }
    $1 == "node" { ids[++count] = $2; host_of[$2] = host; address_of[$2] = $3 }
    $1 == "sees" { is_linked[$2, $3] = $4 == "true"; seen[$3] = $6 }
    END {
      if (wanted == "further") for (id in seen) if (!(id in host_of)) print seen[id]
      if (wanted == "further") exit
      for (i = 1; i <= count; ++i) for (j = 1; j <= count; ++j) {
        pair = host_of[ids[i]] " does not reach " host_of[ids[j]]
        if (is_linked[ids[i], ids[j]] || is_named[pair, j]++) continue
        addresses[pair] = addresses[pair] " " address_of[ids[j]]
      }
      for (pair in addresses) print pair " at" addresses[pair] ", over TCP and UDP"
    }' | sort
}

# problems [HOST-NUMBER...]: prints why the last survey does not show one whole cluster. These hosts may lack nodes.
problems() {
  local i
  for i in "${!host[@]}"; do [[ " $* " == *" $i "* ]] || problems_of "$i"; done
  judge_links missing
}

# await_cluster [HOST-NUMBER...]: repeats the survey until `problems` has none. Otherwise it shows them, and returns 1.
await_cluster() {
  local deadline=$((SECONDS + link_time)) text
  while survey && text=$(problems "$@") && [[ -n $text ]]; do
    if ((SECONDS >= deadline)); then
      show_problems "$text"
      return 1
    fi
    sleep 0.3
  done
}

show_problems() {
  local line
  while IFS= read -r line; do say "$line" >&2; done <<< "$1"
  [[ $1 != *' does not reach '* ]] ||
    say "check address= in the inventory, the firewall (docs/cluster.md#firewall), and that the hosts have the same secret. down.sh --host and up.sh restart a host" >&2
}

report_cluster() {
  local i count=0 further
  for i in "${!host[@]}"; do count=$((count + $(field "$i" survey node | wc -l))); done
  further=$(judge_links further | paste -sd' ')
  say "all listed nodes are ready and linked: $count${further:+. Further members: $further}"
  [[ -z $secret_note ]] || say "$secret_note"
}

# count_others HOST-NUMBER KEY EXCLUDED: prints how many values of this key in its answer to `reach` are not among the excluded lines.
count_others() { field "$1" reach "$2" | sort -u | grep -cvxF -e "$3" -e '' || true; }

# require_enough_others HOST-NUMBER...: ends the script if the end of these hosts would take the other members below their minimum or
# their majority. It asks the nodes of these hosts, which also know the members that the inventory lacks.
begin_reach() { begin_call "$1" reach; }
require_enough_others() {
  local i nodes votes missing members_min before after voter_count remedy='Mend the hosts that status.sh names, or give --force'
  call_each begin_reach "$@"
  require reach "cannot be used" "$@"
  nodes=$(for i; do field "$i" reach own_node; done)
  votes=$(for i; do field "$i" reach own_vote; done)
  for i; do
    members_min=$(field "$i" reach members_min) before=$(count_others "$i" member '') after=$(count_others "$i" member "$nodes")
    ((after == 0 || after >= members_min || before < members_min)) ||
      fail "without $(names_of "$@"), the others would reach $after of the $members_min members that cluster_members_min requires. $remedy"
    # A host that stops gives up its vote only if the reachable voters remain more than half of the rest.
    missing=$(field "$i" reach missing)
    before=$(count_others "$i" voters "$missing") after=$(count_others "$i" voters "$missing"$'\n'"$votes")
    voter_count=$(count_others "$i" voters '')
    ((after == 0 || after == before || 2 * after > voter_count - (before - after) || 2 * before < voter_count)) ||
      fail "without $(names_of "$@"), the others would have no majority, because these voters are missing: ${missing//$'\n'/, }. $remedy"
  done
}
