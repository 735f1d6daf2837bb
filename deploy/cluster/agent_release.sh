#!/usr/bin/env bash
# The part of agent.sh that keeps the host's releases. The nodes run the folder `release`. A new one is prepared in `release.next`,
# and the one before stays in `release.previous`. These are no symbolic links, because a supervisor follows those only once.
# shellcheck disable=SC2154,SC2034  # the agent files share their variables

release=${XDG_STATE_HOME:-$HOME/.local/state}/gossamer/release

# Returns 0 if this call of a script has prepared the release in this folder.
is_ours() { [[ $(cat "$1/token" 2> /dev/null) == "$token" ]]; }
next_release() { if is_ours "$release.next"; then echo "$release.next"; else echo "$release"; fi; }
parts_received() { ! is_ours "$release.next" || cat "$release.next/received"; }
text_of_part() { if [[ $1 == app ]]; then echo program; else echo archive; fi; }

# Prints the variables of a supervisor that runs the release in this folder.
variables_for() {
  echo "RUNTIME_DIRECTORY=$state/run"
  echo "GOSSAMER_INTERNAL_HOST_DIR=$state"
  # The scripts of 0.8 keep the lists of revocations here. Otherwise the nodes choose a folder for their application.
  if [[ -e $state/revocations || -e $state/room-revocations ]]; then echo "STATE_DIRECTORY=$state"; fi
  [[ ! -e $1/app ]] || echo "LD_LIBRARY_PATH=$1/libraries${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
}

# lacking_libraries PROGRAM FOLDER: prints those that the host and the folder lack, or have only without a version that it needs.
lacking_libraries() {
  LC_ALL=C LD_LIBRARY_PATH=$2 ldd "$1" 2>&1 |
    sed -n -e 's/^\t\([^ /]*\) => not found$/\1/p' -e 's/.*\/\([^/]*\): version .* not found (required by .*/\1/p'
}

# Gives a program of one's own those libraries of the archive or of the Debian package that the host lacks. Each may need further ones.
link_libraries() {
  local folder=$release.next library _
  rm -rf "$folder/libraries" && mkdir "$folder/libraries"
  [[ -e $folder/app ]] || return 0
  for _ in {1..8}; do
    for library in $(lacking_libraries "$folder/app" "$folder/libraries"); do
      if [[ -e $folder/gossamer/lib/$library ]]; then
        ln -sf "../gossamer/lib/$library" "$folder/libraries/"
      elif [[ -e /usr/lib/gossamer/$library ]]; then
        ln -sf "/usr/lib/gossamer/$library" "$folder/libraries/"
      fi
    done
  done
}

# begin_next_release FOLDER: the next release begins as a copy of this one. Its files are hard links, so remove one before you write it.
begin_next_release() {
  rm -rf "$release.next"
  if [[ -d $1 ]]; then cp -al "$1" "$release.next"; else mkdir "$release.next"; fi
  rm -f "$release.next"/{token,received,offset,pids}
  echo "$token" > "$release.next/token"
}

# receive PART SUM NAME: reads the file from the standard input.
do_receive() {
  local next=$release.next file=$state/upload
  cat > "$file" || refuse "cannot write $file"
  [[ $(sha256sum < "$file") == "$2 "* ]] || refuse "the copy of $3 has another sum"
  is_ours "$next" || begin_next_release "$release"
  rm -rf "${next:?}/$1" "$next/$1".{sum,source}
  if [[ $1 == app ]]; then
    chmod 700 "$file" && mv "$file" "$next/app"
  else
    mkdir "$next/gossamer"
    tar -xzf "$file" -C "$next/gossamer" --strip-components=1 --no-same-owner || refuse "$3 cannot be unpacked"
    rm "$file"
    [[ -f $next/gossamer/bin/gossamer ]] || refuse "$3 has no bin/gossamer"
  fi
  echo "$2" > "$next/$1.sum"
  echo "${token##* } $3" > "$next/$1.source"  # The token ends with the time of the call.
  echo "$1" >> "$next/received"
  link_libraries
}

last_install_in() { cut -d' ' -f1 "$1"/*.source 2> /dev/null | LC_ALL=C sort | tail -n 1 || true; }

# Prepares the previous release as the next one, and tells the sums of the files that it replaces.
do_take_previous() {
  local part
  [[ -d $release.previous && ! $(last_install_in "$release.previous") > $(last_install_in "$release") ]] ||
    refuse "it has no earlier release: use --install"
  begin_next_release "$release.previous"
  : > "$release.next/received"
  for part in gossamer app; do
    [[ -e $release/$part.sum && $(< "$release/$part.sum") != "$(cat "$release.next/$part.sum" 2> /dev/null)" ]] || continue
    [[ -e $release.next/$part.sum ]] || refuse "its earlier release has no $(text_of_part "$part")"
    echo "$part" >> "$release.next/received"
    tell dropped "$(< "$release/$part.sum")"
  done
}

# Tells `release PART SUM TIME NAME` for each installed part that the supervisor runs.
tell_release() {
  local part
  tell machine "$(uname -m)"
  for part in gossamer app; do
    [[ "$supervisor ${arguments[*]}" != *"$release/$part"* ]] ||
      tell release "$part $(cat "$release/$part.sum") $(cat "$release/$part.source" 2> /dev/null || echo 0 FILE)"
  done
}

activate_release() {
  is_ours "$release.next" || return 0
  log_size > "$release.next/offset"
  if pid=$(pid_of); then node_pids; fi > "$release.next/pids"
  rm -rf "$release.previous" "$release.failed"
  [[ ! -d $release ]] || mv "$release" "$release.previous"
  mv "$release.next" "$release"
  tell installed yes
  tell note "installed the new release"
}

# The file `migrated` has the sums of the last release whose nodes have changed the tables of the store.
note_migration() {
  local part
  is_ours "$release" && [[ $(log_after "$(< "$release/offset")" | grep -ac 'this node has migrated the store') != 0 ]] || return 0
  for part in $(< "$release/received"); do cat "$release/$part.sum"; done | write_whole "$state/migrated"
  has_migrated=yes
}

# restore MAY-RESTORE: puts back the release that this call of a script has replaced, and lets the nodes run it.
do_restore() {
  local offset has_migrated=no
  is_ours "$release" && [[ -d $release.previous ]] || return 0
  if read_supervisor; then follow_log; fi
  note_migration
  if [[ $1 != yes || $has_migrated == yes ]]; then
    tell note "the new release stays, because it has migrated the store: install a mended one"
    return 0
  fi
  offset=$(< "$release/offset")
  exit_on_loss "$offset"
  mv "$release" "$release.failed"
  mv "$release.previous" "$release"
  tell note "restored the previous release"
  read_supervisor || return 0
  await_nodes || refuse "its nodes do not return; the log is $log"
  [[ $(node_pids) == "$(< "$release.failed/pids")" ]] || replace_nodes || { exit_on_loss "$offset" && exit 1; }
  exit_on_loss "$offset"
  tell restored yes
}
