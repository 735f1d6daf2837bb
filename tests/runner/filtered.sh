#!/usr/bin/env bash
# filtered.sh COMMAND...: runs a suite's command with TEST_FILTER in the place of {filter}.
# Without a filter, the arguments that contain {filter} are left out.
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
exec "${command[@]}"
