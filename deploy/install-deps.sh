#!/usr/bin/env bash
# Installs what gossamer needs on Debian 12, Debian 13 or Ubuntu 24.04. On another Linux, it only lists that.
#
#   deploy/install-deps.sh             what building the library and the program needs
#   deploy/install-deps.sh --tests     also what tests/run.sh needs
#   deploy/install-deps.sh --package   also what deploy/package.sh needs
#   deploy/install-deps.sh --site      only what deploy/build-site.sh needs
#   deploy/install-deps.sh --check     installs nothing; exit code 1 if a required package is missing
#   deploy/install-deps.sh --libraries installs nothing; prints the packages of the libraries, with Boost's default version
#
# It first stops if a tool of deploy/toolchain.sh is missing, because the distributions lack those versions.
# Says what it installs, and does nothing when all is there. Removes no package and starts no service.
# Needs root or sudo only if a required package is missing.
set -euo pipefail

usage() { sed -n '2,13s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
say() { echo "install-deps: $*"; }
die() {
  echo "install-deps: $*" >&2
  exit 1
}

with_tests=no
with_package=no
only_site=no
action=install
for argument in "$@"; do
  case $argument in
    --tests) with_tests=yes ;;
    --package) with_package=yes ;;
    --site) only_site=yes ;;
    --check | --libraries) action=${argument#--} ;;
    -h | --help) usage; exit 0 ;;
    *) usage >&2; die "unknown option $argument" ;;
  esac
done

[[ $(uname -s) == Linux ]] || die "gossamer runs only on Linux. On macOS or Windows, use the container (docs/containers.md):
  docker build -f deploy/Dockerfile -t gossamer . && docker run --rm -p 3000:3000 gossamer"

tools=(gcc cmake node)
[[ $with_tests == no ]] || tools+=(python)
[[ $only_site == no ]] || tools=(python)
[[ $action == libraries ]] || "$(dirname "${BASH_SOURCE[0]}")/toolchain.sh" --check "${tools[@]}"

root=${GOSSAMER_SYSTEM_ROOT:-}  # Tests set this to a folder with their own /etc and /usr.
unpacked=${XDG_DATA_HOME:-${HOME:-}/.local/share}/gossamer  # cmake/gossamer_dependencies.cmake looks here too.

list_needs() {
  say "knows no package names for $system, so it installs nothing. CMake will say if one of these is missing:"
  echo "  tools       binutils, the headers of the C library, pkg-config, and Ninja or make
  libraries   with their headers: Boost 1.81 with Boost.JSON, OpenSSL 3, libcurl 7.87, c-ares 1.18, zlib, brotli, fmt,
              hiredis, prometheus-cpp, cereal 1.3, msgpack-cxx 4.1, CLI11, toml++, libpq and SQLite; later versions work too
  CAF 0.17    and no later one. If there is no package of it, deploy/build-caf.sh builds it without root
  optional    jemalloc, ccache and mold"
  [[ $with_package == no ]] || echo "  packages    Ninja, dpkg-dev, file and patchelf, on a system that uses dpkg"
  [[ $with_tests == no ]] || echo "  tests       Ninja, GoogleTest, clang 22, Redis, PostgreSQL, Chromium, and the other tools in docs/building.md"
  say "the relocatable archive (docs/building.md) and the container (docs/containers.md) need none of these"
}

system="this Linux"
if [[ -r $root/etc/os-release ]]; then
  # shellcheck source=/dev/null
  system=$(. "$root/etc/os-release" && echo "${ID:-linux}${VERSION_ID:+ $VERSION_ID}") || system=linux
fi
case $system in
  "debian 12") boost=1.81 chromium=chromium postgres=15 icu=72 t64= ;;
  "debian 13") boost=1.83 chromium=chromium postgres=17 icu=76 t64=t64 ;;
  "ubuntu 24.04") boost=1.83 chromium='' postgres=16 icu=74 t64=t64 ;;
  *)
    [[ $action != libraries ]] || die "knows no package names for $system"
    [[ $only_site == yes ]] || list_needs
    exit 0
    ;;
esac

boost_packages=("libboost$boost-dev" "libboost-json$boost-dev")
libraries=(
  libcaf-dev libcereal-dev libhiredis-dev libssl-dev libc-ares-dev zlib1g-dev libbrotli-dev
  libfmt-dev libcli11-dev libtomlplusplus-dev prometheus-cpp-dev libcurl4-openssl-dev libpq-dev libsqlite3-dev
)
if [[ $action == libraries ]]; then
  echo "libboost-dev libboost-json-dev libmsgpack-cxx-dev ${libraries[*]} libjemalloc-dev"
  exit 0
fi
[[ $system == "debian 12" ]] || libraries+=(libmsgpack-cxx-dev)

installed=$(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' | sed -n 's/^[ih]i //p')
is_installed() { [[ $'\n'$installed$'\n' == *$'\n'"$1"$'\n'* ]]; }
has() { command -v "$1" > /dev/null; }

# These arrays collect the missing packages.
required=()
optional=()
to_unpack=()
need() { for package; do is_installed "$package" || required+=("$package"); done; }
want() { for package; do is_installed "$package" || optional+=("$package"); done; }

need binutils libc6-dev "${libraries[@]}"
has pkg-config || need pkg-config
want ccache mold ca-certificates
if [[ $with_package == yes ]]; then need libjemalloc-dev; else want libjemalloc-dev; fi
need_or_want=want
if [[ $with_package == yes || $with_tests == yes ]]; then
  need_or_want=need
  need dpkg-dev file
fi
if [[ $with_package == yes ]]; then need patchelf; elif [[ $with_tests == yes ]]; then want patchelf; fi
if ! has ninja; then
  if has make; then "$need_or_want" ninja-build; else need ninja-build; fi
fi
if [[ $with_tests == yes ]]; then
  # The Python clients and examples run on the system's Python, with its libraries.
  need libgtest-dev libgmock-dev googletest libbenchmark-dev libsqlitecpp-dev \
    shellcheck python3 git redis-server nginx haproxy jq openssl curl systemd iproute2 nftables procps \
    python3-socketio python3-requests python3-websocket python3-flask python3-jwt \
    python3-cryptography ruby ruby-msgpack ruby-redis datefudge ${chromium:+"$chromium"}
  [[ -n $chromium ]] || has chromium || say "note: this system has Chromium only as a snap; the browser test needs a 'chromium' command"
  # Only the linters and the fuzzers need clang. Ubuntu 24.04 has this version only from apt.llvm.org.
  clang=(clang{,-format,-tidy}-22 libclang-rt-22-dev)
  if [[ $system == debian* ]]; then need "${clang[@]}"; else want "${clang[@]}"; fi
fi

# The headers of two versions of Boost cannot be installed together, but their shared libraries can.
other_boost=$(grep -xE 'libboost1\.[0-9]+-dev' <<< "$installed" | grep -vxF "libboost$boost-dev" || true)
if [[ -z $other_boost ]]; then
  need "${boost_packages[@]}"
else
  for headers in "${boost_packages[@]}" libboost-{container,system}"$boost"-dev; do
    [[ $headers != libboost-* ]] || need "${headers%-dev}.0"
    [[ -e $unpacked/$headers.unpacked ]] || to_unpack+=("$headers")
  done
fi
# Debian 12's package of msgpack-cxx depends on Boost 1.74, although its headers work without Boost.
msgpack=include/msgpack/v3/parse.hpp
if [[ $system == "debian 12" && ! -e $root/usr/$msgpack && ! -e $root/usr/local/$msgpack && ! -e $unpacked/usr/$msgpack ]]; then
  to_unpack+=(libmsgpack-cxx-dev)
fi

# Installing PostgreSQL or PgBouncer would add a service that starts at the next boot, so the tests' databases are only unpacked.
# tests/store/lib/tools.mjs finds them. Root runs them as another user, who cannot enter root's home.
shared_databases=$root/opt/gossamer-test-databases
databases=$unpacked/databases
[[ $(id -u) -ne 0 ]] || databases=$shared_databases
database_packages=()
need_unpacked() {
  for package; do
    [[ -e $databases/$package.unpacked || -e $shared_databases/$package.unpacked ]] || database_packages+=("$package")
  done
}
if [[ $with_tests == yes ]]; then
  # The server and its clients must be in one folder.
  is_installed "postgresql-$postgres" || need_unpacked "postgresql-$postgres" "postgresql-client-$postgres"
  for name in pgbouncer sqlite3 "libevent-2.1-7$t64" "libicu$icu" "libreadline8$t64"; do
    is_installed "$name" || need_unpacked "$name"
  done
fi

if [[ $only_site == yes ]]; then
  required=() optional=() to_unpack=() database_packages=()
  need ca-certificates
fi

missing=("${required[@]}" "${to_unpack[@]}" "${database_packages[@]}")
if [[ ${#missing[@]} -eq 0 && ${#optional[@]} -eq 0 ]]; then
  say "all there"
  exit 0
fi
if [[ $action == check ]]; then
  [[ ${#optional[@]} -eq 0 ]] || say "optional, and not installed: ${optional[*]}"
  [[ ${#missing[@]} -ne 0 ]] || exit 0
  say "missing: ${missing[*]}"
  exit 1
fi

as_root=()
may_install=yes
if [[ $(id -u) -ne 0 ]]; then
  as_root=(sudo)
  [[ ${#required[@]} -ne 0 ]] || as_root+=(-n)  # No optional package is worth a password prompt.
  if ! has sudo || ! "${as_root[@]}" true 2> /dev/null; then may_install=no; fi
fi

work=$(mktemp -d)
log=$work/log
policy=
trap 'rm -rf "$work"; [[ -z $policy ]] || "${as_root[@]}" rm -f "$policy"' EXIT
failed() {
  tail -20 "$log" >&2
  die "$*"
}
run_apt() { "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 "$@" > "$log" 2>&1; }
apt_install() { run_apt install -y --no-install-recommends --no-remove "$@"; }

install_packages() {
  local all=("${required[@]}" "${optional[@]}")
  # One retired package source fails the update, so the installation decides.
  run_apt update || { tail -20 "$log" >&2; say "apt-get update failed; installing anyway"; }
  [[ ${#all[@]} -ne 0 ]] || return 0
  say "$system: installing ${all[*]}"
  # The tests start redis-server, nginx and haproxy themselves, so a policy denies the start of services while apt runs.
  if [[ ! -e $root/usr/sbin/policy-rc.d ]]; then
    policy=$root/usr/sbin/policy-rc.d
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" > /dev/null
    "${as_root[@]}" chmod +x "$policy"
  fi
  if apt_install "${all[@]}"; then return; fi
  [[ ${#required[@]} -eq 0 ]] || apt_install "${required[@]}" || failed "apt-get install failed"
  for package in "${optional[@]}"; do
    apt_install "$package" || say "going on without $package, which is optional and cannot be installed"
  done
}

# extract PACKAGE: puts its files into $work/PACKAGE.
extract() {
  (cd "$work" && apt-get -qq download "$1" && dpkg-deb -x "$1"_*.deb "$1") > "$log" 2>&1 || failed "cannot unpack $1"
}

unpack_database() {
  extract "$1"
  (umask 022 && mkdir -p "$databases" && cp -RP "$work/$1"/* "$databases/")
  touch "$databases/$1.unpacked"
  say "$1 is unpacked in $databases"
}

# unpack PACKAGE: takes the files out of a package that cannot be installed.
unpack() {
  local link library
  extract "$1"
  if [[ $1 == libmsgpack-cxx-dev && $may_install == yes ]]; then
    "${as_root[@]}" mkdir -p "$root/usr/local/include"
    "${as_root[@]}" cp -R "$work/$1"/usr/include/msgpack{,.hpp} "$root/usr/local/include/"
    say "headers of msgpack-cxx are in /usr/local/include"
    return
  fi
  # The package's links and CMake files expect the installed shared libraries beside them.
  for link in "$work/$1"/usr/lib/*/*.so; do
    [[ -L $link ]] || continue
    library=${link%/*}/$(readlink "$link")
    ln -s "${library#"$work/$1"}" "$library"
  done
  mkdir -p "$unpacked"
  cp -RP "$work/$1/usr" "$unpacked/"
  touch "$unpacked/$1.unpacked"
  say "$1 is unpacked in $unpacked/usr"
}

if [[ $may_install == yes ]]; then
  install_packages
elif [[ ${#required[@]} -ne 0 ]]; then
  die "needs root or sudo to install: ${required[*]}"
elif [[ ${#optional[@]} -ne 0 ]]; then
  say "going on without these optional packages, which only root can install: ${optional[*]}"
fi
for package in "${to_unpack[@]}"; do unpack "$package"; done
for package in "${database_packages[@]}"; do unpack_database "$package"; done
say "done"
