#!/usr/bin/env bash
# Sourced by the scripts that write the output of their steps to the file `$log`.

# failed STEP: prints the errors in the log, or else its end, and exits.
failed() {
  grep -A 5 -m 5 -i 'error' "${log:?}" >&2 || tail -20 "$log" >&2
  echo "${0##*/}: $1 failed, all of it is in $log" >&2
  exit 1
}
