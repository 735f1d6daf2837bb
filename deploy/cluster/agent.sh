#!/usr/bin/env bash
# Runs on a host of the cluster. remote.sh sends it there with the other agent files, and calls `main`. It works with release 0.8 and later.
#
# All is in ~/.local/state/gossamer: the log, the pid, the secret, the releases, the voters, the revoked users and the nodes' control sockets.
# A command that changes the host finishes even if the operator's connection ends.
# shellcheck disable=SC2154  # remote.sh sets `secret` and `token`
set -euo pipefail

state=${XDG_STATE_HOME:-$HOME/.local/state}/gossamer
log=$state/log
open_log=$log
start_time=90
roll_time=600
end_time=275  # This covers a drain_delay of 120 s and the longest handover. A supervisor may log that it needs longer.
step_time=720  # This covers a node that receives its copies for 10 minutes.
silence_time=30  # The lock ends when its operator has been silent for this long.
# The supervisor logs these words at each step of a start or a roll. It gives up by itself on a node that makes no progress.
steps='has not said yet that it is ready\| is up\|the old nodes drain'

# tell KEY VALUE: prints a field for each line of the value. remote.sh shows the keys `note` and `problem` to the operator.
tell() {
  local line
  while IFS= read -r line; do printf '\n@gossamer %s %s\n' "$1" "$line" 2> /dev/null || true; done <<< "$2"
}

refuse() {
  tell problem "$1"
  exit 1
}

# write_whole FILE: writes the standard input, and leaves the file as it is if the disk is full.
write_whole() {
  (umask 077 && cat > "$1.new") && mv "$1.new" "$1" && return 0
  rm -f "$1.new"
  refuse "cannot write $1"
}

# Prints the pids in the names of the supervisors' sockets. The kernel lists those even if their folder has gone.
pids_of_sockets() { grep -aF -e " $state/run/" -e ' /proc/' /proc/net/unix | sed -n 's|.*/supervisor-\([0-9]*\).*|\1|p' | sort -u || true; }

# Prints the supervisor's pid. Another process may have that number now.
pid_of() {
  local pid
  for pid in "$(cat "$state/pid" 2> /dev/null)" $(pids_of_sockets); do
    if ! grep -qzx cluster "/proc/${pid:-0}/cmdline" 2> /dev/null || ! kill -0 "$pid" 2> /dev/null; then continue; fi
    if [[ ! -r /proc/$pid/environ ]] || grep -qzxF "RUNTIME_DIRECTORY=$state/run" "/proc/$pid/environ"; then echo "$pid" && return; fi
  done
  return 1
}

uses_stored_secret() { [[ "${arguments[*]} " == *"--secret-file $state/secret "* ]]; }
is_frozen() { grep -q '^State:.[Tt]' "/proc/$pid/status"; }

# Sets `pid`, `supervisor` and `arguments` from the running supervisor. An interpreter or a loader may precede it in its command line.
read_supervisor() {
  local words i
  pid=$(pid_of) || return 1
  mapfile -d '' words < "/proc/$pid/cmdline"
  for ((i = 1; i < ${#words[@]}; ++i)); do [[ ${words[i]} != cluster ]] || break; done
  supervisor=${words[i - 1]/%\/libexec\/gossamer//bin/gossamer}
  arguments=("${words[@]:i+1}")
}

# The supervisor goes on writing to its log after that has been renamed.
follow_log() { if [[ -f /proc/$pid/fd/1 ]]; then exec 7< "/proc/$pid/fd/1" && open_log=/dev/fd/7; fi; }
log_size() { stat -L -c %s "$open_log" 2> /dev/null || echo 0; }
log_after() { tail -c "+$(($1 > $(log_size) ? 1 : $1 + 1))" "$open_log" | tr -d '\0'; }
# The nodes' lines may quote what a client has sent.
own_lines() { grep -av '^[^ ]* | \|,"node":"[^"]*"}$'; }

# wait_for SECONDS OFFSET GOOD BAD RUNS...: 0 if the supervisor logs GOOD after the offset, 1 if it logs BAD, or the time is over, or the
# command RUNS fails because the process has ended. Each step of the supervisor extends the time.
wait_for() {
  local until=$((SECONDS + $1)) news count seen=0
  while [[ $SECONDS -lt $until ]]; do
    news=$(log_after "$2" | own_lines) || true
    if grep -aq "$3" <<< "$news"; then return 0; fi
    if grep -aq "$4" <<< "$news" || ! "${@:5}" &> /dev/null; then break; fi
    count=$(grep -ac "$steps" <<< "$news") || true
    if ((count > seen)); then seen=$count until=$((SECONDS + step_time)); fi
    sleep 0.2
  done
  tell problem "$(log_after "$2" | grep -av '^[^ ]* | [^ ]* info ' | tail -n 6)"
  tell problem "the log is $log"
  return 1
}

# exit_on_loss OFFSET: shows the losses that the log has after the offset, and exits with 3 if there are any. It reads the nodes' own
# lines too, because only they say what is lost, and the supervisor logs a loss only in a roll.
exit_on_loss() {
  local losses
  losses=$(log_after "$1" | grep -a 'this stop loses the last copies\|has lost last copies') || return 0
  tell problem "$losses"
  exit 3
}

# -- the lock ------------------------------------------------------------------------------------------------------------------------

# Holds the host's lock while lines arrive from the operator.
do_lock() {
  exec 8>> "$state/lock" 9>> "$state/step"
  if ! flock -w 3 8; then
    tell holder "$(cat "$state/lock")"
    exit 1
  fi
  echo "$token" > "$state/lock"
  # The operator's lines pile up meanwhile. If that operator has gone, their end follows them.
  if ! flock -n 9; then
    tell waits yes
    flock -w "$((2 * step_time))" 9 || refuse "that step does not end"
  fi
  exec 9>&-
  tell locked yes
  while read -r -t "$silence_time" _; do :; done
}

# No other operator's command begins before this process has ended.
begin_step() {
  exec 9>> "$state/step"
  flock -w "$step_time" 9
  [[ $(< "$state/lock") == "$token" ]] || refuse "this script has lost its lock to $(< "$state/lock")"
}

# -- checks --------------------------------------------------------------------------------------------------------------------------

any_address=GOSSAMER_CLUSTER_LISTEN=127.0.0.1:7946  # A configuration may rely on the supervisor for this option.

# The nodes' program is one's own, unless it is a script or contains the supervisor.
is_own_program() { [[ $(head -c 4 "$1" | od -An -tx1) == ' 7f 45 4c 46' ]] && ! grep -qaF 'nodes are up' "$1"; }

# keeps_chat_local WORDS...: returns 0 if the nodes would listen on loopback although nobody has chosen that.
keeps_chat_local() {
  [[ ${1:--} == -* ]] || return 1
  grep -q '^host = "127.0.0.1" *# default$' <<< "$(timeout "$start_time" env "$any_address" "$supervisor" "$@" --print-config 2> /dev/null)"
}

# plan FOLDER PROGRAM FLAGS... -- WORDS...: sets `supervisor` and `arguments` for a start with the release in this folder.
# A first flag --host=:: is only a default, and so must not win over the nodes' configuration.
plan() {
  local folder=$1 program=$2 file own=()
  shift 2
  supervisor=gossamer arguments=()
  [[ ! -e $folder/gossamer ]] || supervisor=$folder/gossamer/bin/gossamer
  [[ ! -e $folder/app ]] || own=("$folder/app")
  if [[ -n $program ]]; then
    file=$(command -v "$program") || refuse "there is no program $program here"
    if is_own_program "$file"; then own=("$program"); else supervisor=$program; fi
  fi
  while [[ $1 != -- ]]; do
    arguments+=("$1")
    shift
  done
  if [[ ${arguments[0]:-} == --host=:: ]] && ! keeps_chat_local "${own[@]}" "${@:2}"; then arguments=("${arguments[@]:1}"); fi
  arguments=(--secret-file "$state/secret" "${arguments[@]}" -- "${own[@]}" "${@:2}")
}

# check ENVIRONMENT...: prints why `supervisor` could not start with `arguments`, and returns 1 then.
check() {
  local run=(timeout "$start_time" env "$@") help
  help=$("${run[@]}" "$supervisor" cluster --help 2>&1) || { echo "$supervisor does not run here: $help" && return 1; }
  [[ $help == *--check* ]] || { echo "$supervisor is not gossamer 0.8 or later: upgrade through release 0.8" && return 1; }
  (umask 077 && head -c 32 /dev/urandom | base64 > "$state/secret.check")
  "${run[@]}" "$supervisor" cluster --check "${arguments[@]/#"$state/secret"/"$state/secret.check"}" 2>&1
}

# Only the program knows all sources of its configuration. It refuses a second secret before it starts any node.
has_two_secrets() { [[ $1 == *cluster_secret*'together with --secret-file'* ]]; }

# check_start PROGRAM FLAGS... -- WORDS...
do_check_start() {
  local folder output variables
  folder=$(next_release)
  plan "$folder" "$@"
  [[ $supervisor != gossamer ]] || command -v gossamer > /dev/null || refuse "there is no program gossamer here"
  mapfile -t variables < <(variables_for "$folder")
  output=$(check "${variables[@]}") && return 0
  has_two_secrets "$output" || refuse "$output"
  tell has_own_secret yes
  arguments=("${arguments[@]:2}")
  output=$(check "${variables[@]}") || refuse "$output"
}

# The check has the folder, the variables and the arguments of the running supervisor.
do_check_roll() {
  local folder output variables=() part
  read_supervisor || refuse "down: nothing to replace"
  ! is_frozen || refuse "its supervisor is stopped: kill -CONT $pid"
  folder=$(next_release)
  for part in $(parts_received); do
    [[ "$supervisor ${arguments[*]}" == *"$release/$part"* ]] ||
      refuse "its nodes do not run an installed $(text_of_part "$part"): run down.sh --host for it, and then up.sh --install"
  done
  cd "/proc/$pid/cwd" 2> /dev/null || true  # A program with capabilities hides its folder and its variables.
  if mapfile -d '' variables 2> /dev/null < "/proc/$pid/environ"; then variables=(-i "${variables[@]/"$release/"/"$folder/"}"); fi
  supervisor=${supervisor/#"$release/"/"$folder/"}
  arguments=("${arguments[@]/#"$release/"/"$folder/"}")
  output=$(check "${variables[@]}") || refuse "$output"
  uses_stored_secret || tell_configured_key "${variables[@]}"
}

# Tells the fingerprint of the configuration's secret, if the nodes run the gossamer program.
tell_configured_key() {
  local words=("${arguments[@]}") label key
  while ((${#words[@]} > 0)) && [[ ${words[0]} != -- ]]; do words=("${words[@]:1}"); done
  [[ ${words[1]:--} == -* ]] || return 0
  label=$(variable_of_nodes GOSSAMER_CLUSTER_LABEL | tail -n 1)
  key=$(env "$@" GOSSAMER_INTERNAL_CHECK=1 "$any_address" ${label:+"GOSSAMER_CLUSTER_LABEL=$label"} "$supervisor" "${words[@]:1}" --print-config 2> /dev/null |
    sed -n 's/^# the key in use: //p') || true
  [[ -z $key ]] || tell key "$key"
}

# -- the secret ----------------------------------------------------------------------------------------------------------------------

# use_secret NODE: returns 0 if the node accepts the secret, with which it then sends.
use_secret() { printf '%s\n' "$secret" | ask_node keyring use --node "$1" > /dev/null; }

do_try_secret() {
  read_supervisor || refuse "it is down now"
  if use_secret "$1" 2> /dev/null; then tell accepted yes; fi
}

# change_keys install|use
do_change_keys() {
  local node
  read_supervisor || refuse "it is down now"
  for node in $(node_names); do
    ask_node keyring --node "$node" &> /dev/null || continue
    printf '%s\n' "$secret" | ask_node keyring "$1" --node "$node" > /dev/null || refuse "$node does not accept it"
  done
}

write_secret() { printf '%s\n' "$secret" | write_whole "$state/secret"; }

do_store_secret() {
  write_secret
  do_change_keys use
}

# -- starts and stops ----------------------------------------------------------------------------------------------------------------

# Runs the supervisor with an empty log, and waits until its nodes are ready.
start() {
  local variables pid
  mapfile -t variables < <(variables_for "$release")
  : > "$log"
  setsid env "${variables[@]}" "$supervisor" cluster "${arguments[@]}" >> "$log" 2>&1 < /dev/null 9>&- &
  pid=$!
  # pid_of does not know the child until it has become the program.
  echo "$pid" > "$state/pid" && wait_for "$start_time" 0 ' nodes are up' '^error: ' kill -0 "$pid" && return 0
  kill "$pid" 2> /dev/null || true
  wait "$pid" || true
  return 1
}

# up PROGRAM FLAGS... -- WORDS...
do_up() {
  local failure detail=''
  ! pid_of > /dev/null || refuse "it was started meanwhile"
  [[ -z $secret ]] || write_secret
  [[ ! -e $log ]] || mv "$log" "$log.1"
  : > "$log"
  activate_release
  plan "$release" "$@"
  if [[ -z $secret ]] || ! failure=$(start); then
    if [[ -n $secret ]] && ! has_two_secrets "$(< "$log")"; then
      echo "$failure"
      exit 1
    fi
    arguments=("${arguments[@]:2}") detail=', with the cluster_secret of its configuration'
    start || exit 1
  fi
  note_migration
  tell note "up, pid $(pid_of)$detail"
}

# Replaces the nodes. A node that is missing must first return, which it can with a mended release.
replace_nodes() {
  local offset
  await_nodes || { tell problem "its nodes do not start; the log is $log" && return 1; }
  offset=$(log_size)
  kill -HUP "$pid"
  wait_for "$roll_time" "$offset" 'all nodes were replaced' 'the roll stops\|no roll' pid_of || return 1
  tell node_pids "$(node_pids)"
  tell note "$(log_after "$offset" | grep -ao 'all nodes were replaced in [^"]*' | tail -n 1)"
}

# roll MAY-RESTORE
do_roll() {
  local offset code=0
  read_supervisor || refuse "down: nothing to replace"
  follow_log
  offset=$(log_size)
  activate_release
  replace_nodes || code=1
  note_migration
  exit_on_loss "$offset"
  ((code == 0)) || do_restore "$1"
  exit "$code"
}

do_down() {
  local offset leave_time began=$SECONDS
  rm -f "$state/start"  # The host stays down after a reboot.
  # The next start may have another inventory, so only crashes and reboots keep the list of voters.
  pid=$(pid_of) || { rm -f "$state/hosts" && tell note "was down already" && exit 0; }
  follow_log
  offset=$(log_size)
  kill -TERM "$pid"
  kill -CONT "$pid" 2> /dev/null || true
  while pid_of > /dev/null && ((SECONDS < began + end_time)); do sleep 0.2; done
  leave_time=$(log_after "$offset" | own_lines | sed -n 's/.*the nodes stop, within \([0-9]*\) s.*/\1/p' | tail -n 1) || true
  while pid_of > /dev/null && ((SECONDS < began + end_time + ${leave_time:-0})); do sleep 0.2; done
  if pid_of > /dev/null; then
    kill -KILL "$pid"
    refuse "it was killed, because it had not ended after $((SECONDS - began)) s"
  fi
  rm -f "$state/pid" "$state/hosts"
  (exit_on_loss "$offset") || { tell note "down, but a node has lost last copies, which the remaining members did not take" && exit 3; }
  tell note down
}

main() {
  local lacks
  lacks=$(lacking_needs flock setsid tar timeout)
  [[ -z $lacks ]] || { tell problem "it lacks $lacks" && tell exit 1 && return 1; }
  trap : HUP PIPE
  while kill -0 $$ && echo; do sleep 2 > /dev/null; done 2> /dev/null < /dev/null &
  heartbeat=$!
  trap 'tell exit $?; kill "$heartbeat" 2> /dev/null' EXIT
  if [[ $1 != survey ]]; then
    umask 077
    mkdir -p "$state/run"
  fi
  [[ $1 == survey || $1 == lock ]] || begin_step
  "do_$1" "${@:2}"
}
