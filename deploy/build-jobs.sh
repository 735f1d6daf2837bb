#!/usr/bin/env bash
# Prints how many compilers a build should run at once: one for each core, as far as each gets 3 GB of memory, and at least one.
#
#   cmake --build FOLDER -j "$(deploy/build-jobs.sh)"
#
# CMAKE_BUILD_PARALLEL_LEVEL overrides the number. Tests set GOSSAMER_SYSTEM_ROOT to a folder with their own /proc and /sys.
set -euo pipefail

if [[ -n ${CMAKE_BUILD_PARALLEL_LEVEL:-} ]]; then
  if [[ ! $CMAKE_BUILD_PARALLEL_LEVEL =~ ^[1-9][0-9]*$ ]]; then
    echo "build-jobs.sh: CMAKE_BUILD_PARALLEL_LEVEL must be a positive number, got '$CMAKE_BUILD_PARALLEL_LEVEL'" >&2
    exit 2
  fi
  echo "$CMAKE_BUILD_PARALLEL_LEVEL"
  exit 0
fi

root=${GOSSAMER_SYSTEM_ROOT:-}
job_bytes=3000000000
count=$(nproc)

fit_into() { count=$(($1 / job_bytes < count ? $1 / job_bytes : count)); }

# field FILE NAME: prints the number after NAME, or nothing.
field() { sed -n "s/^$2 \+\([0-9]\+\).*/\1/p" "$1" 2> /dev/null || true; }

# fit_into_cgroups MOUNT GROUP LIMIT_FILE USED_FIELD: the limits of the group's ancestors apply too.
# Only anonymous memory counts as used, because the kernel can drop the page cache.
fit_into_cgroups() {
  local folder=$1${2%/} limit used
  while [[ $folder == "$1"* ]]; do
    limit=$(cat "$folder/$3" 2> /dev/null || true)
    used=$(field "$folder/memory.stat" "$4")
    if [[ $limit =~ ^[0-9]{1,18}$ ]]; then fit_into $((limit - ${used:-0})); fi
    folder=${folder%/*}
  done
}

available_kib=$(field "$root/proc/meminfo" MemAvailable:)
if [[ -n $available_kib ]]; then fit_into $((available_kib * 1024)); fi
while IFS=: read -r _ controllers group; do
  case ,$controllers, in
    ,,) fit_into_cgroups "$root/sys/fs/cgroup" "$group" memory.max anon ;;
    *,memory,*) fit_into_cgroups "$root/sys/fs/cgroup/memory" "$group" memory.limit_in_bytes total_rss ;;
  esac
done < <(cat "$root/proc/self/cgroup" 2> /dev/null)
echo $((count > 1 ? count : 1))
