#!/usr/bin/env bash
# filtered.sh COMMAND...: runs a suite's command with TEST_FILTER in the place of {filter}.
# Without a filter, the arguments that contain {filter} are left out.
# FIRST_SEED, or else 1, takes the place of {seed}. With BUDGET_SECONDS, the command runs again with the next seed for as long as
# another run probably fits.
set -euo pipefail

filter=${TEST_FILTER:-}
unset TEST_FILTER
if [[ -n $filter && $* != *'{filter}'* ]]; then
  echo "this suite takes no filter" >&2
  exit 2
fi
command=()
for argument in "$@"; do
  if [[ -n $filter || $argument != *'{filter}'* ]]; then command+=("${argument//'{filter}'/"$filter"}"); fi
done
budget=${BUDGET_SECONDS:-0}
unset BUDGET_SECONDS
# A backend node saves its revocations in the user's state folder, which must not be the real one.
XDG_STATE_HOME=$(mktemp -d)
export XDG_STATE_HOME
trap 'rm -rf "$XDG_STATE_HOME"' EXIT
status=0
for ((runs = 0; runs == 0 || (status == 0 && SECONDS + SECONDS / runs < budget); runs++)); do
  seed=$((${FIRST_SEED:-1} + runs))
  [[ $* != *'{seed}'* ]] || echo "seed $seed"
  "${command[@]//'{seed}'/$seed}" || status=$?
done
# CTest's report does not tell a crash from a failure.
if ((status > 128)); then echo "crash: the suite ended with status $status"; fi
exit "$status"
