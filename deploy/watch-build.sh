#!/usr/bin/env bash
# Builds targets of a CMake build folder with the output in a file, and says every 20 s which share of the work is done.
#
#   deploy/watch-build.sh LOG FOLDER TARGET...
#
# The exit code is that of the build. Tests set GOSSAMER_PROGRESS_SECONDS to a shorter interval.
set -euo pipefail
[[ $# -ge 3 ]] || { sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
log=$1
folder=$2
targets=("${@:3}")
job_count=$("$(dirname "${BASH_SOURCE[0]}")/build-jobs.sh")

# The time to compile an object follows the size of its sources. Its headers count as this many further bytes.
header_bytes=30000

dry_run() {
  if [[ -e $folder/build.ninja ]]; then
    # Under its own name, the file is a target that CMake may write again, and a dry run would stop there.
    ninja -C "$folder" -n -f <(echo include build.ninja) "${targets[@]}"
  else
    make -C "$folder" -n -k "${targets[@]}"
  fi
}

# work_of OBJECT: the object of a unity file lies beside that file.
work_of() {
  local unity_file=${1%.o} source_bytes=0
  [[ ! -e $unity_file ]] || source_bytes=$(sed -n 's/^#include "\(.*\)"/\1/p' "$unity_file" | xargs -r -d '\n' cat | wc -c)
  echo $((header_bytes + source_bytes))
}

report() {
  local object never total_work finished_work
  local -A work
  exec {never}<> <(:)  # nothing ever comes from there: a sleep without a process that could be left
  while ! read -r -t "${GOSSAMER_PROGRESS_SECONDS:-20}" -u "$never" && kill -0 $$ 2> /dev/null; do
    total_work=0 finished_work=0
    for object in "${objects[@]}"; do
      : "${work[$object]:=$(work_of "$folder/$object")}"
      total_work=$((total_work + ${work[$object]}))
      [[ ! $folder/$object -nt $start_mark ]] || finished_work=$((finished_work + ${work[$object]}))
    done
    printf '  compiled %d %% after %d:%02d\n' $((100 * finished_work / total_work)) $((SECONDS / 60)) $((SECONDS % 60))
  done
}

mapfile -t objects < <(dry_run 2> /dev/null | sed -n 's/.*Building CXX object \([^"]*\).*/\1/p')
if ((${#objects[@]} > 0)); then
  start_mark=$folder/.build-started
  : > "$start_mark"
  report &
  reporter=$!
  trap 'kill "$reporter" 2> /dev/null || true' EXIT
fi
cmake --build "$folder" -j "$job_count" --target "${targets[@]}" >> "$log" 2>&1
