#!/usr/bin/env bash
# Installs what a build needs, and makes the Debian packages in build/package.
#
#   deploy/package.sh             prints the path of the program's package, which fits the release of this machine
#   deploy/package.sh --tarball   also makes a relocatable archive with the libraries, and prints its path instead
#   deploy/package.sh --npm       also makes that archive and the three npm packages, and prints the paths of those instead
#
# With --optimized as well, the program in all of them is trained and optimised by deploy/optimize.sh, which takes two more builds.
# All fit the architecture of this machine. The Debian package and the archive have the chat page, the browser client and the Admin UI.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,9s/^# \{0,1\}//p' deploy/package.sh >&2; }
format=
is_optimized=no
for argument; do
  case $argument in
    --tarball | --npm) [[ -z $format ]] || { usage; exit 2; }; format=$argument ;;
    --optimized) is_optimized=yes ;;
    -h | --help) usage; exit 0 ;;
    *) usage; exit 2 ;;
  esac
done
build=build/package
log=$build/log.txt
# shellcheck source=deploy/build-log.sh
source deploy/build-log.sh

deploy/install-deps.sh --package >&2
if ! command -v dpkg-deb > /dev/null; then
  echo "package.sh: needs Debian or Ubuntu; docs/building.md shows how to run it in a container" >&2
  exit 1
fi
mkdir -p "$build"
cmake --preset package -DGOSSAMER_OPTIMIZED_PROGRAM= > "$log" 2>&1 || failed cmake
deploy/watch-build.sh "$log" "$build" all >&2 || failed "the build"
if [[ $is_optimized == yes ]]; then
  program=$(deploy/optimize.sh "$build/gateway/gossamer")
  strip -o "$build/optimized-gossamer" "$program"
  cmake --preset package -DGOSSAMER_OPTIMIZED_PROGRAM="$PWD/$build/optimized-gossamer" >> "$log" 2>&1 || failed cmake
fi
rm -f "$build"/*.deb
(cd "$build" && cpack) >> "$log" 2>&1 || failed cpack
if [[ -z $format ]]; then
  realpath "$build"/gossamer_*.deb
  exit 0
fi
rm -rf "$build/installed" "$build"/gossamer-*.tar.gz{,.sha256}
dpkg-deb -x "$build"/gossamer_*.deb "$build/installed"
archive=$(deploy/make-archive.sh "$build/installed/usr" "$build")
if [[ $format == --npm ]]; then
  rm -f "$build"/socket.io-gossamer-*.tgz "$build"/gossamer-client-*.tgz
  deploy/make-npm.sh "$archive" "$build"
  deploy/client/pack.sh "$build"
else
  echo "$archive"
fi
