#!/usr/bin/env bash
# Makes the Debian packages, and installs them in a fresh Debian of the host's release, in a chroot: the program must serve a client there,
# and a program must compile with the library. Before that, the relocatable archive must pass its tests,
# and the test program of tests/consumer uses gossamer as a shared library.
#
#   tests/long/packages.sh              needs root, as debian.sh
#   tests/long/packages.sh --installed  the part that runs in the chroot
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

if [[ ${1:-} == --installed ]]; then
  export DEBIAN_FRONTEND=noninteractive
  apt-get -qq update || true  # a removed suite must not stop the installation
  apt-get -qq install -y --no-install-recommends /srv/packages/gossamer_*.deb curl > /dev/null
  dpkg -L gossamer | grep -x /usr/share/man/man1/gossamer.1 > /dev/null
  gossamer --host 127.0.0.1 --port 0 --ops-listen "" --web-dir /usr/share/gossamer/web \
    --client-dir /usr/share/gossamer/client > /tmp/said 2>&1 &
  server=$!
  for _ in $(seq 100); do
    url=$(sed -n 's/^.*\(http:\/\/127\.0\.0\.1:[0-9]*\).*$/\1/p' /tmp/said | head -1)
    [[ -z $url ]] || break
    sleep 0.1
  done
  curl -sSf "$url/socket.io/?EIO=4&transport=polling" | grep -q '"sid"'
  curl -sSf -o /dev/null "$url/" -o /dev/null "$url/socket.io/socket.io.js" --fail-early
  kill "$server"
  wait "$server"
  ls -l /usr/bin/gossamer
  [[ $(stat -c %s /usr/bin/gossamer) -lt 20000000 ]]  # no debug information
  apt-get -qq install -y --no-install-recommends /srv/packages/gossamer-dev_*.deb > /dev/null
  read -ra flags <<< "$(pkg-config --cflags --libs gossamer)"
  g++ -std=c++23 tests/consumer/main.cpp -o /tmp/consumer "${flags[@]}"
  /tmp/consumer
  # As on a host without the compiler, the package must supply the runtime.
  umount /opt/toolchain
  LD_LIBRARY_PATH=/usr/lib/gossamer /tmp/consumer
  echo "the packages work"
  exit
fi

# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
archive=$(deploy/package.sh --tarball)
GOSSAMER_ARCHIVE=$archive python3 -B tests/deploy/archive_test.py

cmake --preset package -B build/shared -DBUILD_SHARED_LIBS=ON > /dev/null
cmake --build build/shared -j "$(deploy/build-jobs.sh)"
cmake -D way=find_package -D source="$PWD/tests/consumer" -D gossamer_source="$PWD" -D gossamer_build="$PWD/build/shared" \
  -D build="$PWD/build/shared/consumer" -P tests/consumer/use.cmake
version=$(sed -n 's/^project(gossamer VERSION \([0-9]*\.[0-9]*\).*/\1/p' CMakeLists.txt)
[[ -e build/shared/libgossamer.so.$version ]]  # A program notes this name.
echo "the shared library works"

GOSSAMER_CHROOT=$(mktemp -d)
export GOSSAMER_CHROOT
trap 'rm -rf --one-file-system "$GOSSAMER_CHROOT"' EXIT
rmdir "$GOSSAMER_CHROOT"
tests/long/debian.sh "$release" true
mkdir "$GOSSAMER_CHROOT/srv/packages"
cp build/package/*.deb "$GOSSAMER_CHROOT/srv/packages/"
cp tests/long/packages.sh "$GOSSAMER_CHROOT/srv/gossamer/tests/long/"
tests/long/debian.sh "$release" tests/long/packages.sh --installed
