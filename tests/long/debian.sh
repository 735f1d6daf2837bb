#!/usr/bin/env bash
# Runs the committed files of this tree in a fresh Debian of a given release, in a chroot.
#
#   tests/long/debian.sh trixie              both commands of README.md: deploy/quickstart.sh, whose chat must
#                                            answer, and tests/run.sh
#   tests/long/debian.sh trixie --chat       only the first of them
#   tests/long/debian.sh trixie COMMAND...   only this command, in the tree
#
# Needs root, because it mounts file systems and changes its root folder. It uses its own namespaces, so no mount and no
# process stays after its end, however it ends. The package sources are those of the host with the name of the given
# release. The host's micromamba installs the tools of deploy/toolchain.sh there. These, the packages and the cache of ccache
# are kept for the next run. The system is only kept if GOSSAMER_CHROOT names a folder for it. An existing one is used as it is.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

say() { printf 'debian.sh [%5ds] %s\n' "$SECONDS" "$*"; }
die() {
  echo "debian.sh: $*" >&2
  exit 1
}

[[ $# -ge 1 && $1 =~ ^[a-z]+$ ]] || { sed -n '2,8s/^# \{0,1\}//p' tests/long/debian.sh >&2; exit 2; }
release=$1
shift
[[ $(id -u) -eq 0 ]] || die "needs root: a chroot with /proc, /dev and a package manager in it (sudo $0 $release)"

cache=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer/debian-$release
root=${GOSSAMER_CHROOT:-$cache/root}
tree=/srv/gossamer
home=/srv/builder
toolchain=/opt/toolchain

# Prints "URI suite components" for every package source of the host that belongs to its release.
host_sources() {
  local host updates='(-updates|-security)?'
  [[ $release != sid ]] || updates=  # Debian sid has no separate updates.
  # shellcheck source=/dev/null
  host=$(. /etc/os-release && echo "$VERSION_CODENAME")
  apt-get indextargets --format "\$(REPO_URI) \$(CODENAME) \$(COMPONENT)" 'Created-By: Packages' |
    awk -v host="$host" -v release="$release" -v updates="$updates" '$2 ~ "^" host updates "$" { sub(host, release, $2); print }' | sort -u
}

make_system() {
  local mirror
  command -v micromamba > /dev/null || die "needs micromamba"
  mirror=$(host_sources | awk -v release="$release" '$2 == release && $3 == "main" { print $1; exit }')
  [[ -n $mirror ]] || die "the host has no package source of a Debian release to take $release from"
  if ! command -v debootstrap > /dev/null; then
    say "installing debootstrap"
    DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends debootstrap > /dev/null
  fi
  say "making a system of $release"
  mkdir -p "$cache"/{base,packages/partial,ccache,toolchain}
  debootstrap --variant=minbase --include=ca-certificates --cache-dir="$cache/base" "$release" "$root" "$mirror" > "$cache/log.txt" 2>&1 ||
    { tail -20 "$cache/log.txt" >&2; die "debootstrap failed, all of it is in $cache/log.txt"; }
  host_sources | sed 's/^/deb /' > "$root/etc/apt/sources.list"
  apt-config dump | grep -E '^Acquire::https?::Proxy' > "$root/etc/apt/apt.conf.d/50host" || true
  cp "$(command -v micromamba)" "$root/usr/local/bin/"
  git clone -q . "$root$tree"
}

# This runs in the namespaces. No other process sees these mounts, and they end with the last process.
mount_all() {
  # Programs in it can only make namespaces with mounts of their own if its root is a mount.
  mount --bind "$root" "$root"
  mount -t proc proc "$root/proc"
  mount --rbind /dev "$root/dev"
  mount --rbind /sys "$root/sys"
  mkdir -p "$root$home/.cache/ccache" "$root$toolchain"
  mount --bind "$cache/toolchain" "$root$toolchain"
  mount --bind "$cache/packages" "$root/var/cache/apt/archives"
  mount --bind "$cache/ccache" "$root$home/.cache/ccache"
  cp -L /etc/resolv.conf /etc/hosts "$root/etc/"
  # The certificates that the host trusts, which may be more than Debian's.
  cat /etc/ssl/certs/ca-certificates.crt ${NODE_EXTRA_CA_CERTS:+"$NODE_EXTRA_CA_CERTS"} > "$root/etc/ssl/host.crt"
}

# Replaces this shell by a command in the tree of the chroot. Use it in a subshell: (enter COMMAND...)
enter() {
  exec env -i HOME="$home" TERM=dumb LANG=C.UTF-8 PATH=$toolchain/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    ${http_proxy:+http_proxy="$http_proxy"} ${https_proxy:+https_proxy="$https_proxy"} \
    ${registry:+npm_config_registry="$registry"} NODE_EXTRA_CA_CERTS=/etc/ssl/host.crt PIP_CERT=/etc/ssl/host.crt \
    MAMBA_SSL_VERIFY=/etc/ssl/host.crt chroot "$root" bash -c "cd $tree && exec \"\$@\"" bash "$@"
}

free_port() { PYTHONPATH=tests/program python3 -B -c 'from ports import free_ports; print(free_ports(4))'; }

# expect URL TEXT: fails unless the answer from this URL contains the text.
expect() {
  local answer
  answer=$(curl -sSf --max-time 60 --retry 6 --retry-connrefused "$1") || die "no answer from $1"
  [[ $answer == *"$2"* ]] || die "$1 answers without $2"
}

# Runs the first command of README.md, checks that the chat answers, and stops it.
serve_the_chat() {
  local port log=$root/quickstart.log pid
  port=$(free_port)
  say "deploy/quickstart.sh"
  (enter deploy/quickstart.sh --port "$port" > "$log" 2>&1) &
  pid=$!
  until grep -q 'the chat is at' "$log"; do
    kill -0 "$pid" 2> /dev/null || { tail -30 "$log" >&2; die "quickstart.sh ended"; }
    sleep 1
  done
  expect "http://127.0.0.1:$port/" '<title>'
  expect "http://127.0.0.1:$port/socket.io/socket.io.js" 'Socket.IO'
  expect "http://127.0.0.1:$port/socket.io/?EIO=4&transport=polling" '"sid"'
  kill -TERM "$pid"
  wait "$pid" || die "the server ended with exit code $?"
  say "the chat answered"
}

if [[ ${GOSSAMER_IN_NAMESPACE:-} == yes ]]; then
  registry=$(npm config get registry 2> /dev/null || true)
  mount_all
  (enter deploy/toolchain.sh --install "$toolchain" > /dev/null)
  if [[ $* == --chat ]]; then
    serve_the_chat
  elif [[ $# -gt 0 ]]; then
    (enter "$@")
  else
    serve_the_chat
    say "tests/run.sh"
    (enter tests/run.sh)
  fi
  exit
fi

mkdir -p "$cache"
exec 9> "$cache/lock"
flock -n 9 || die "somebody else uses $cache"
clean() { rm -rf --one-file-system "$root"; }
if [[ -z ${GOSSAMER_CHROOT:-} ]]; then
  trap clean EXIT
  clean  # remains of a killed run
fi
[[ -e $root$tree ]] || make_system
GOSSAMER_IN_NAMESPACE=yes unshare --mount --pid --fork --kill-child "$PWD/tests/long/debian.sh" "$release" "$@"
say "done"
