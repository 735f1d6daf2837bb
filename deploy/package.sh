#!/usr/bin/env bash
# Installs what a build needs, and makes the Debian packages in build/package.
#
#   deploy/package.sh             prints the path of the program's package, which fits the release of this machine
#   deploy/package.sh --tarball   also makes a relocatable archive with the libraries, and prints its path instead
#   deploy/package.sh --npm       also makes that archive and the three npm packages, and prints the paths of those instead
#
# All fit the architecture of this machine. The Debian package and the archive have the chat page, the browser client and the Admin UI.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,8s/^# \{0,1\}//p' deploy/package.sh >&2; }
case $* in
  "" | --tarball | --npm) ;;
  -h | --help) usage; exit 0 ;;
  *) usage; exit 2 ;;
esac
build=build/package
log=$build/log.txt
failed() {
  grep -A 5 -m 5 -i 'error' "$log" >&2 || tail -20 "$log" >&2
  echo "package.sh: $1 failed, all of it is in $log" >&2
  exit 1
}

deploy/install-deps.sh --package >&2
if ! command -v dpkg-deb > /dev/null; then
  echo "package.sh: needs Debian or Ubuntu; docs/building.md shows how to run it in a container" >&2
  exit 1
fi
job_count=$(deploy/build-jobs.sh)
mkdir -p "$build"
cmake --preset package > "$log" 2>&1 || failed cmake
deploy/watch-build.sh "$log" cmake --build --preset package -j "$job_count" >&2 || failed "the build"
rm -f "$build"/*.deb
(cd "$build" && cpack) >> "$log" 2>&1 || failed cpack
if [[ -z $* ]]; then
  realpath "$build"/gossamer_*.deb
  exit 0
fi
rm -rf "$build/installed" "$build"/gossamer-*.tar.gz{,.sha256}
dpkg-deb -x "$build"/gossamer_*.deb "$build/installed"
archive=$(deploy/make-archive.sh "$build/installed/usr" "$build")
if [[ $* == --npm ]]; then
  rm -f "$build"/socket.io-gossamer-*.tgz "$build"/gossamer-client-*.tgz
  deploy/make-npm.sh "$archive" "$build"
  deploy/client/pack.sh "$build"
else
  echo "$archive"
fi
