#!/usr/bin/env bash
# Installs what a build needs, makes the Debian packages, and prints the path of the program's package.
#
#   deploy/package.sh
#
# The package fits the release and the architecture of this machine. It has the chat page and the browser client.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [[ $# -ne 0 ]]; then
  sed -n '2,6s/^# \{0,1\}//p' deploy/package.sh >&2
  [[ $1 == -h || $1 == --help ]] || exit 2
  exit 0
fi
build=build/package
log=$build/log.txt
failed() {
  grep -A 5 -m 5 -i 'error' "$log" >&2 || tail -20 "$log" >&2
  echo "package.sh: $1 failed, all of it is in $log" >&2
  exit 1
}

deploy/install-deps.sh --package >&2
mkdir -p "$build"
cmake --preset package > "$log" 2>&1 || failed cmake
deploy/watch-build.sh "$log" cmake --build --preset package -j "$(nproc)" >&2 || failed "the build"
rm -f "$build"/*.deb
(cd "$build" && cpack) >> "$log" 2>&1 || failed cpack
realpath "$build"/gossamer_*.deb
