#!/usr/bin/env bash
# The part of agent.sh that starts the nodes again after a reboot. A user unit of systemd runs the file `start`, as long as that exists.
# shellcheck disable=SC2154  # agent.sh sets the variables

# Prints a script that starts the running supervisor again, with its folder, its variables and its arguments. The variables of
# the operator's shell may hold tokens, so only those that configure a node are saved.
start_script() {
  local variables variable kept='^(GOSSAMER_[A-Z0-9_]+|XDG_[A-Z_]+|[A-Z]+_DIRECTORY|PATH|HOME|TMPDIR|LD_LIBRARY_PATH)='
  # A program with capabilities hides its folder and its variables.
  mapfile -d '' variables 2> /dev/null < "/proc/$pid/environ" || mapfile -t variables < <(variables_for "$release")
  printf '#!%s\nstate=%q\n' "$BASH" "$state"
  declare -f pids_of_sockets pid_of
  echo 'if pid_of; then exit 0; fi'
  for variable in "${variables[@]}"; do
    if [[ $variable =~ $kept ]]; then printf 'export %q\n' "$variable"; fi
  done
  printf 'umask 077 && cd %q && echo $$ > %q || exit 1\n' "$(readlink "/proc/$pid/cwd" || pwd)" "$state/pid"
  printf 'exec %s>> %q 2>&1 < /dev/null\n' "$(printf '%q ' "$supervisor" cluster "${arguments[@]}")" "$log"
}

# Without lingering, a login would start the unit, and the logout would stop it. A user unit cannot wait for the network, so it
# tries again until the host has its address.
user_unit() {
  cat << END
[Unit]
Description=The nodes of gossamer that deploy/cluster/up.sh has started
ConditionPathExists=/var/lib/systemd/linger/%u
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh -c 'test ! -e "\$\$0" || exec "\$\$0"' "${state//%/%%}/start"
KillMode=mixed
Restart=on-failure
RestartSec=5
TimeoutStopSec=$end_time
LimitNOFILE=1048576

[Install]
WantedBy=default.target
END
}

do_start_at_boot() {
  local user units=$HOME/.config/systemd/user
  read_supervisor || refuse "it is down now"
  start_script | write_whole "$state/start"
  chmod 700 "$state/start"
  user=$(id -un)
  if [[ ! -d /run/systemd/system || ! $HOME -ef $(getent passwd "$user" | cut -d: -f6) ]]; then
    tell note "its nodes do not survive a reboot, because no systemd reads this home folder. Let the boot run $state/start"
    return 0
  fi
  # `systemctl --user enable` would make the same link, but needs a session.
  mkdir -p "$units/default.target.wants"
  user_unit | write_whole "$units/gossamer-cluster.service"
  ln -sf ../gossamer-cluster.service "$units/default.target.wants/"
  if [[ -e /var/lib/systemd/linger/$user ]] || loginctl --no-ask-password enable-linger "$user" 2> /dev/null; then
    tell note "its nodes start again after a reboot"
  else
    tell note "its nodes do not survive a reboot until you run this there: sudo loginctl enable-linger $user"
  fi
}
