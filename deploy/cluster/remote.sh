#!/usr/bin/env bash
# Runs the commands of agent.sh on the hosts, and holds the hosts' locks. lib.sh includes this file.
#
# A login shell may print anything, so only the lines `@gossamer KEY VALUE` count. They are the *fields* of an answer.
# The last field is the command's exit code. Without it, the host has not answered.
# shellcheck disable=SC2154  # lib.sh sets the variables

secret=
no_answer=255
answer_time=40  # An agent prints a line every 2 s. The timeouts of ssh do not apply to a connection that it shares.
# What the script says about the cluster if it fails or is interrupted now.
outcome='nothing was changed'

# Call it once, after `options`.
begin() {
  local i
  work=$(mktemp -d /tmp/gossamer.XXXXXX)  # The path of a socket must be short.
  token="$(id -un)@$(uname -n), whose $tool has pid $$ and began at $(date -u +%FT%TZ)"
  trap 'rm -rf "$work"' EXIT
  trap 'interrupt' INT TERM HUP
  # All calls to a host share one connection, because firewalls limit logins. The operator may have opened one already.
  sharing=()
  for i in "${!host[@]}"; do
    [[ ${host[i]} != local ]] || continue
    command -v ssh > /dev/null || die "this machine lacks ssh"
    ssh -O check "${host[i]}" &> /dev/null < /dev/null || sharing[i]="-o ControlMaster=auto -o ControlPersist=5 -o ControlPath=$work/ssh.$i"
  done
}

interrupt() {
  # shellcheck disable=SC2046  # each number is an argument
  kill $(jobs -p) 2> /dev/null || true
  die "interrupted: $outcome"
}

fail() { die "$*; $outcome"; }

# Prints what the remote shell reads. The arguments and the secret are part of it, because everybody can read a command line.
# The braces keep a shell from running half of a line.
script_for() {
  cat "$here"/{needs,agent_survey,agent_release,agent_boot,agent}.sh
  printf '{ secret=%q token=%q; main %s; exit; }\n' "$secret" "$token" "$(printf '%q ' "$@")"
  case $1 in
    receive) cat "$4" ;;
    lock) while [[ -d $work ]] && kill -0 $$ && echo; do sleep 0.3; done ;;
  esac
}

# begin_call HOST-NUMBER COMMAND ARGUMENTS...: runs a command there in the background. Its answer replaces that of its last call.
begin_call() {
  local i=$1 answer=$work/$2.$1 shell
  shift
  # In a session of its own, a local command finishes even if this script is interrupted. setsid must have no other child.
  shell=(bash -c 'setsid -f -w bash -s; exit')
  # shellcheck disable=SC2206  # each word of `sharing` is an argument
  [[ ${host[i]} == local ]] ||
    shell=(ssh -o BatchMode=yes -o RequestTTY=no -o RemoteCommand=none -o ClearAllForwardings=yes -o ConnectTimeout=10
      -o ServerAliveInterval=5 -o ServerAliveCountMax=3 ${sharing[i]:-} "${host[i]}" 'bash -s')
  : > "$answer"
  receive_answer "$@" > "$answer" 2> "$answer.errors" &
}

receive_answer() {
  local line
  exec 3< <(exec "${shell[@]}" < <(script_for "$@"))
  while LC_ALL=C IFS= read -r -u 3 -t "$answer_time" line; do
    [[ $line != '@gossamer '* ]] || echo "$line"
  done
  kill $! 2> /dev/null || true
}

call() {
  begin_call "$@"
  wait $! || true
}

# call_each FUNCTION HOST-NUMBER...: the function begins a call for one host. This waits for all of them.
call_each() {
  local i pids=()
  for i in "${@:2}"; do
    ((${#pids[@]} < 8)) || sleep 0.1  # A jump host refuses more than ten logins at once.
    "$1" "$i"
    pids+=($!)
  done
  ((${#pids[@]} == 0)) || wait "${pids[@]}" || true
}

# field HOST-NUMBER COMMAND KEY: prints the values of this key in the command's last answer.
field() { LC_ALL=C sed -n "s/^@gossamer $3 //p" "$work/$2.$1"; }

code_of() {
  local code
  code=$(field "$1" "$2" exit)
  echo "${code:-$no_answer}"
}

# report HOST-NUMBER COMMAND: shows what the command has told the operator, and returns its exit code.
report() {
  local code line
  code=$(code_of "$1" "$2")
  while IFS= read -r line; do
    case $line in
      'note '*) say "${host[$1]}: ${line#* }" ;;
      'problem '*) echo "    ${host[$1]}: ${line#* }" >&2 ;;
    esac
  done < <(LC_ALL=C sed -n 's/^@gossamer //p' "$work/$2.$1")
  ((code != 0)) || return 0
  ((code != no_answer)) || say "${host[$1]}: does not answer" >&2
  tail -n 5 "$work/$2.$1.errors" | sed 's/^/    /' >&2
  return "$code"
}

# require COMMAND TEXT HOST-NUMBER...: ends the script unless the command has succeeded on all of these hosts.
require() {
  local i failed=()
  for i in "${@:3}"; do report "$i" "$1" || failed+=("$i"); done
  ((${#failed[@]} == 0)) || fail "$(names_of "${failed[@]}") $2"
}

# lock_hosts HOST-NUMBER...: takes their locks until this script ends, and sets `silent_hosts`.
# All operators ask the same host first, so that one of two gets all locks.
lock_hosts() {
  local i order
  silent_hosts=()
  mapfile -t order < <(for i; do echo "${address[i]} $i"; done | LC_ALL=C sort | cut -d' ' -f2)
  await_locks "${order[0]}"
  for ((i = 1; i < ${#order[@]}; i += 8)); do await_locks "${order[@]:i:8}"; done
}

await_locks() {
  local i pids=() holder is_told
  for i; do
    begin_call "$i" lock
    pids[i]=$!
  done
  for i; do
    is_told=no
    # The agent limits its own wait, and ssh ends if the host falls silent.
    while [[ -z $(field "$i" lock locked) ]] && kill -0 "${pids[i]}" 2> /dev/null; do
      if [[ $is_told == no && -n $(field "$i" lock waits) ]]; then
        say "${host[i]}: waiting for a step that an interrupted script has begun"
        is_told=yes
      fi
      sleep 0.05
    done
    [[ -z $(field "$i" lock locked) ]] || continue
    holder=$(field "$i" lock holder)
    [[ -z $holder ]] || fail "${host[i]} is locked by $holder"
    report "$i" lock || silent_hosts+=("$i")
  done
}

lock_all_hosts() {
  lock_hosts "${!host[@]}"
  ((${#silent_hosts[@]} == 0)) || fail "$(names_of "${silent_hosts[@]}") cannot be used"
}
