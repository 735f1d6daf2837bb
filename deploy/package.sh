#!/usr/bin/env bash
# Installs what a build needs, and makes the Debian packages in build/package. It reuses what the quickstart has compiled.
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
build=build/quickstart
folder=build/package
log=$folder/log.txt
# shellcheck source=deploy/build-log.sh
source deploy/build-log.sh

deploy/install-deps.sh --package >&2
if ! command -v dpkg-deb > /dev/null; then
  echo "package.sh: needs Debian or Ubuntu; docs/building.md shows how to build in a container" >&2
  exit 1
fi
mkdir -p "$folder"
generator=Ninja
[[ ! -e $build/Makefile ]] || generator="Unix Makefiles"  # CMake cannot change the choice of the quickstart.
configure() { cmake --preset package -G "$generator" -DGOSSAMER_OPTIMIZED_PROGRAM="$1" >> "$log" 2>&1 || failed cmake; }
: > "$log"
# An attempt that failed must not fix the choice of tools.
[[ -e $build/build.ninja || -e $build/Makefile ]] || rm -f "$build/CMakeCache.txt"
configure ""
deploy/watch-build.sh "$log" "$build" all >&2 || failed "the build"
if [[ $is_optimized == yes ]]; then
  program=$(deploy/optimize.sh "$build/gateway/gossamer")
  strip -o "$folder/optimized-gossamer" "$program"
  configure "$PWD/$folder/optimized-gossamer"
fi
rm -f "$folder"/*.deb
cpack --config "$build/CPackConfig.cmake" -B "$folder" >> "$log" 2>&1 || failed cpack
if [[ -z $format ]]; then
  realpath "$folder"/gossamer_*.deb
  exit 0
fi
rm -rf "$folder/installed" "$folder"/gossamer-*.tar.gz{,.sha256}
dpkg-deb -x "$folder"/gossamer_*.deb "$folder/installed"
archive=$(deploy/make-archive.sh "$folder/installed/usr" "$folder")
if [[ $format == --npm ]]; then
  rm -f "$folder"/socket.io-gossamer-*.tgz "$folder"/gossamer-client-*.tgz
  deploy/make-npm.sh "$archive" "$folder"
  deploy/client/pack.sh "$folder"
else
  echo "$archive"
fi
