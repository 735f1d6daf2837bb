#!/usr/bin/env bash
# Cross-compiles for arm64 into build/arm64, and runs the unit tests and a chat of official clients under qemu-user.
#
#   tests/long/arm64.sh [configure|build|test]    all three steps, or only one
#
# Needs Debian, and root if the cross compiler or qemu-user is missing. The arm64 libraries are unpacked into the user's cache
# folder. No binfmt handler is registered, so an arm64 program cannot start another one.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=$PWD/build/arm64
log=$build/log.txt

say() { printf 'arm64.sh [%4ds] %s\n' "$SECONDS" "$*"; }
die() {
  echo "arm64.sh: $*" >&2
  exit 1
}
failed() {
  grep -m 8 -A 6 -E 'error:|Error' "$log" >&2 || tail -30 "$log" >&2
  die "$1 failed, all of it is in $log"
}

step_configure() {
  local release libraries sysroot header
  if ! command -v aarch64-linux-gnu-g++ > /dev/null || ! command -v qemu-aarch64 > /dev/null; then
    [[ $(id -u) -eq 0 ]] || die "needs the packages g++-aarch64-linux-gnu and qemu-user"
    DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-install-recommends --no-remove \
      g++-aarch64-linux-gnu qemu-user > /dev/null
  fi
  # shellcheck source=/dev/null
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  read -ra libraries <<< "$(deploy/install-deps.sh --libraries)"
  sysroot=$(tests/deploy/unpacked-root.sh "$release" arm64 "${libraries[@]}" libgtest-dev libgmock-dev libsqlitecpp-dev libsqlite3-dev)

  # On Debian 12, msgpack-cxx cannot be installed beside our Boost. Its headers are the same on all architectures.
  mkdir -p "$build/msgpack"
  for header in /usr/{,local/}include/msgpack{,.hpp}; do
    if [[ -e $header ]]; then ln -sf "$header" "$build/msgpack/"; fi
  done
  printf '#!/usr/bin/env bash\nexec qemu-aarch64 -cpu cortex-a72 -L %q "$@"\n' "$sysroot" > "$build/emulator"
  chmod +x "$build/emulator"
  cat > "$build/toolchain.cmake" << END
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
set(CMAKE_SYSROOT "$sysroot")
set(CMAKE_CROSSCOMPILING_EMULATOR "$build/emulator")
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} "$sysroot")
set(ENV{PKG_CONFIG_LIBDIR} "$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig:$sysroot/usr/share/pkgconfig")
END
  # The cross compiler does not find the host's mold.
  cmake --preset dev -B "$build" --fresh --toolchain "$build/toolchain.cmake" -DGOSSAMER_MOLD=OFF \
    -DMSGPACK_CXX_INCLUDE_DIR="$build/msgpack" > "$log" 2>&1 || failed cmake
}

step_build() {
  local targets
  mapfile -t targets < <(ctest --test-dir "$build" -N -L '^unit$' | sed -n 's/^ *Test *#[0-9]*: /suite_/p')
  deploy/watch-build.sh "$log" "$build" gossamer "${targets[@]}" || failed "the build"
}

chat() {
  local url
  : > "$build/chat.txt"
  timeout --foreground -k 10 300 "$build/emulator" "$build/gateway/gossamer" --listen 127.0.0.1:0 --ops-listen "" >> "$build/chat.txt" 2>&1 &
  server=$!
  trap 'kill "$server" 2> /dev/null || true; cat "$build/chat.txt" >&2' EXIT
  until url=$(sed -n 's/^listening //p' "$build/chat.txt") && [[ -n $url ]]; do
    kill -0 "$server" 2> /dev/null || die "the server did not start"
    sleep 0.1
  done
  node tests/deploy/chat.mjs "$url" > /dev/null
  kill "$server"
  wait "$server" || die "the server ended with exit code $?"
  trap - EXIT
  say "the clients heard each other"
}

step_test() {
  chat
  TEST_SLOWNESS=4 ctest --test-dir "$build" -L '^unit$' --no-tests=error --output-on-failure -j "$(nproc)"
}

case $* in
  "") steps=(configure build test) ;;
  configure | build | test) steps=("$1") ;;
  *) sed -n '2,7s/^# \{0,1\}//p' tests/long/arm64.sh >&2; exit 2 ;;
esac
for step in "${steps[@]}"; do
  say "$step"
  "step_$step"
done
say "done"
