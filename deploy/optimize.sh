#!/usr/bin/env bash
# Builds the program with profile-guided and link-time optimisation, and prints its path. `deploy/package.sh --optimized` runs this.
#
#   deploy/optimize.sh GENERATOR
#
# GENERATOR is a plain build of the program, which generates the load of the training. Needs openssl too.
# It downloads the source of CAF once. The training uses only the loopback interface.
set -euo pipefail

[[ $# -eq 1 && -x $1 ]] || { sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
generator=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
build=$PWD/build/optimized
program=$build/gateway/gossamer
log=$build/log.txt

say() { echo "optimize.sh: $*" >&2; }
# shellcheck source=deploy/build-log.sh
source deploy/build-log.sh

# build_for STEP: the compiler cache is off, because no two profiles are the same.
build_for() {
  cmake --preset package -B "$build" -DGOSSAMER_INSTALL=OFF -DGOSSAMER_PROFILE="$1" -DGOSSAMER_CAF_SOURCE="$caf_source" \
    >> "$log" 2>&1 || failed cmake
  CCACHE_DISABLE=1 deploy/watch-build.sh "$log" "$build" gossamer >&2 ||
    failed "the build"
}

deploy/toolchain.sh --check gcc cmake node
command -v openssl > /dev/null || { say "needs openssl"; exit 1; }
mkdir -p "$build"
: > "$log"
if [[ ! tests/clients/node_modules/.package-lock.json -nt tests/clients/package-lock.json ]]; then
  npm ci --prefix tests/clients --ignore-scripts --no-audit --no-fund >> "$log" 2>&1 || failed "npm ci"
fi

caf_source=$(deploy/build-caf.sh --unpack)

say "building a program that records its profile"
build_for generate
find "$build" -name '*.gcda' -delete
say "training"
GOSSAMER_PROGRAM=$program node tests/bench/training/main.mjs "$generator" >> "$log" 2>&1 || failed "the training"
[[ -n $(find "$build" -name '*.gcda' -print -quit) ]] || failed "writing the profile"
say "building with the profile"
build_for use
echo "$program"
