#!/usr/bin/env bash
# Cross-compiles for arm64, and runs the unit tests and a chat of official clients under qemu-user.
#
#   tests/long/arm64.sh
#
# It uses the committed files in a fresh Debian sid, which has GCC 16 as a cross compiler, and needs root; see debian.sh.
# No binfmt handler is registered, so an arm64 program cannot start another one.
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

step_install() {
  apt-get -qq update || echo "going on with the package lists that debootstrap has fetched"
  DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
    g++-aarch64-linux-gnu qemu-user ninja-build pkgconf ccache git > /dev/null
  sysroot=$(tests/deploy/unpacked-root.sh sid arm64 "${libraries[@]}" libgtest-dev libgmock-dev libsqlitecpp-dev)
  npm ci --prefix tests/clients --ignore-scripts --no-audit --no-fund > /dev/null
}

step_configure() {
  mkdir -p "$build"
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
  cmake --preset dev -B "$build" --fresh --toolchain "$build/toolchain.cmake" > "$log" 2>&1 || failed cmake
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

if [[ ${1:-} != --inside ]]; then
  [[ $# -eq 0 ]] || { sed -n '2,7s/^# \{0,1\}//p' tests/long/arm64.sh >&2; exit 2; }
  read -ra libraries < <(deploy/install-deps.sh --libraries)
  exec tests/long/debian.sh sid tests/long/arm64.sh --inside "${libraries[@]}"
fi
libraries=("${@:2}")
for step in install configure build test; do
  say "$step"
  "step_$step"
done
say "done"
