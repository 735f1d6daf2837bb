#!/usr/bin/env bash
# Runs on a host of the cluster; lib.sh sends it there.
#
#   agent.sh up PROGRAM FLAGS...   starts `PROGRAM cluster FLAGS...` and waits until its nodes are ready
#   agent.sh status                the process, and what its nodes say
#   agent.sh roll                  replaces the nodes one by one
#   agent.sh down                  ends them
#
# roll and down exit with 3 if a node has lost last copies in its stop.
#
# All is in ~/.local/state/gossamer: the log, the pid, the secret, the revoked users and the nodes' control sockets.
set -euo pipefail

secret=${secret:-}  # lib.sh sets it in the line before this script
state=${XDG_STATE_HOME:-$HOME/.local/state}/gossamer
log=$state/log
start_time=90
roll_time=600
end_time=275  # This covers a drain_delay of 120 s and the longest handover.
step_time=720  # This covers a node that receives its copies for 10 minutes.
# The supervisor logs these words at each step of a start or a roll. It gives up by itself on a node that makes no progress.
steps='has not said yet that it is ready\| is up\|the old nodes drain'

pid_of() {
  local pid
  pid=$(cat "$state/pid" 2> /dev/null) || return 1
  # Another process may have the number now.
  { tr '\0' ' ' < "/proc/$pid/cmdline"; } 2> /dev/null | grep -q ' cluster ' || return 1
  echo "$pid"
}

# wait_for SECONDS OFFSET GOOD BAD RUNS...: 0 if the log has GOOD after the offset, 1 if it has BAD, or the time is over, or the
# command RUNS fails because the process has ended. Each step of the supervisor extends the time.
wait_for() {
  local until=$((SECONDS + $1)) news count seen=0
  while [[ $SECONDS -lt $until ]]; do
    news=$(tail -c "+$(($2 + 1))" "$log")
    if grep -q "$3" <<< "$news"; then return 0; fi
    if grep -q "$4" <<< "$news" || ! "${@:5}" &> /dev/null; then break; fi
    count=$(grep -c "$steps" <<< "$news") || true
    if ((count > seen)); then seen=$count until=$((SECONDS + step_time)); fi
    sleep 0.2
  done
  tail -n 5 "$log" >&2
  echo "the log is $log" >&2
  return 1
}

# exit_on_loss OFFSET: shows the losses that the log has after the offset, and exits with 3 if there are any. It reads the nodes' own
# lines too, because a supervisor of 0.4 does not notice a loss.
exit_on_loss() {
  tail -c "+$(($1 + 1))" "$log" | grep -a 'this stop loses the last copies\|has lost last copies' >&2 || return 0
  exit 3
}

# start COMMAND...: runs the supervisor with an empty log, and waits until its nodes are ready.
start() {
  : > "$log"
  RUNTIME_DIRECTORY=$state/run STATE_DIRECTORY=$state setsid "$@" > "$log" 2>&1 < /dev/null &
  local pid=$!
  # pid_of does not know the child until it has become the program.
  echo "$pid" > "$state/pid" && wait_for "$start_time" 0 ' nodes are up' '^error: ' kill -0 "$pid" && return 0
  "$BASH" -c "kill $pid" 2> /dev/null || true
  return 1
}

case ${1:?} in
  up)
    program=$2
    shift 2
    if pid=$(pid_of); then
      echo "was up already, pid $pid"
      exit 0
    fi
    command -v "$program" > /dev/null || { echo "there is no program $program here" >&2; exit 1; }
    umask 077
    mkdir -p "$state/run"
    printf '%s\n' "$secret" > "$state/secret"
    [[ ! -e $log ]] || mv "$log" "$log.1"
    if failure=$(start "$program" cluster --secret-file "$state/secret" "$@" 2>&1); then
      echo "up, pid $(pid_of)"
    elif grep -q 'cluster_secret.*together with --secret-file' "$log"; then
      # Only the program knows all sources of its configuration. It refuses a second secret before it starts any node.
      start "$program" cluster "$@" || exit 1
      echo "up, pid $(pid_of), with the cluster_secret of its configuration"
    else
      echo "$failure" >&2
      exit 1
    fi
    ;;
  status)
    pid=$(pid_of) || { echo "down"; exit 1; }
    echo "up, pid $pid"
    # With the archive's own glibc, the executable is the loader, whose third argument is the program.
    launcher=$(tr '\0' '\n' < "/proc/$pid/cmdline" | sed -n '4s|/libexec/gossamer$|/bin/gossamer|p')
    "${launcher:-/proc/$pid/exe}" members --dir "$state/run"
    ;;
  roll)
    pid=$(pid_of) || { echo "down: nothing to replace" >&2; exit 1; }
    (umask 077 && printf '%s\n' "$secret" > "$state/secret")  # it may have changed
    before=$(stat -c %s "$log")
    kill -HUP "$pid"
    code=0
    ending=$(wait_for "$roll_time" "$before" 'all nodes were replaced' 'the roll stops\|no roll' pid_of 2>&1) || code=1
    exit_on_loss "$before"
    ((code == 0)) || { echo "$ending" >&2; exit 1; }
    tail -c "+$((before + 1))" "$log" | grep 'all nodes were replaced'
    ;;
  down)
    pid=$(pid_of) || { echo "was down already"; exit 0; }
    before=$(stat -c %s "$log") || before=0  # A missing log must not prevent the stop.
    kill -TERM "$pid"
    for ((i = 0; i < end_time * 5; ++i)); do
      pid_of > /dev/null || break
      sleep 0.2
    done
    if pid_of > /dev/null; then
      kill -KILL "$pid"
      echo "killed: it had not ended after $end_time s"
    else
      echo "down"
    fi
    rm -f "$state/pid"
    exit_on_loss "$before"
    ;;
esac
