#!/usr/bin/env bash
# Prints the folder of a minimal Debian of the host's release that can boot: the essential packages, apt and systemd.
#
#   cp -a "$(tests/long/debian-root.sh)" FOLDER
#
# The first call makes it, from the package sources of the host, which takes minutes. It is kept in the user's cache folder:
# change only copies of it, and remove it to get a new one. Needs root, and installs debootstrap if that is missing.
set -euo pipefail

die() {
  echo "debian-root.sh: $*" >&2
  exit 1
}

[[ $# -eq 0 ]] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
[[ $(id -u) -eq 0 ]] || die "needs root, as debootstrap does"
# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer/bootable-$release
mkdir -p "$cache"
exec 9> "$cache/lock"
flock -w 1800 9 || die "somebody else uses $cache"

if [[ ! -d $cache/root ]]; then
  sources=$(apt-get indextargets --format "\$(REPO_URI) \$(CODENAME) \$(COMPONENT)" 'Created-By: Packages' |
    awk -v release="$release" '$2 ~ "^" release "(-updates|-security)?$" && $3 == "main"' | sort -u)
  mirror=$(awk -v release="$release" '$2 == release { print $1; exit }' <<< "$sources")
  [[ -n $mirror ]] || die "the host has no package source of Debian $release: run apt-get update"
  command -v debootstrap > /dev/null ||
    DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends debootstrap > /dev/null
  echo "debian-root.sh: making a system of $release in $cache" >&2
  rm -rf --one-file-system "$cache/partial"  # remains of a killed run
  # With mounts of its own, which end with it.
  unshare --mount debootstrap --variant=minbase --include=systemd,ca-certificates "$release" "$cache/partial" "$mirror" \
    > "$cache/log.txt" 2>&1 || { tail -20 "$cache/log.txt" >&2; die "debootstrap failed, all of it is in $cache/log.txt"; }
  awk '{ print "deb " $0 }' <<< "$sources" > "$cache/partial/etc/apt/sources.list"
  apt-config dump | grep -E '^Acquire::https?::Proxy' > "$cache/partial/etc/apt/apt.conf.d/50host" || true
  rm -f "$cache"/partial/var/cache/apt/archives/*.deb
  : > "$cache/partial/etc/machine-id"  # each copy makes its own
  mv "$cache/partial" "$cache/root"
fi
echo "$cache/root"
