#!/usr/bin/env bash
# Prints a folder with the files of some Debian packages and of their dependencies, and with nothing else.
#
#   tests/deploy/unpacked-root.sh RELEASE ARCHITECTURE PACKAGE...
#
# The packages come from the host's mirror. None of their scripts runs, and the host's packages and lists do not change.
# The folder is kept in the user's cache folder: change only copies of it, and remove it to get a new one.
set -euo pipefail
umask 022

die() {
  echo "unpacked-root.sh: $*" >&2
  exit 1
}

[[ $# -ge 3 ]] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
release=$1
architecture=$2
shift 2
root=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer/roots/$release-$architecture-$(sha256sum <<< "$*" | cut -c1-12)
mkdir -p "${root%/*}"
exec 9> "$root.lock"
flock -w 1800 9 || die "somebody else makes $root"
if [[ -d $root ]]; then
  echo "$root"
  exit 0
fi

mirror=$(apt-get indextargets --format "\$(REPO_URI)" 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
[[ -n $mirror ]] || die "the host has no package source of Debian: run apt-get update"
work=$root.partial
rm -rf "$work"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists/partial,archives/partial,empty}
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $release main" > "$work/sources.list"
touch "$work/status"

own_apt() {
  apt-get -qq -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts="$work/empty" -o Dir::Cache="$work" \
    -o Dir::State="$work" -o Dir::State::status="$work/status" -o Acquire::Languages=none -o Acquire::Retries=3 \
    -o APT::Architecture="$architecture" -o APT::Architectures="$architecture" -o APT::Sandbox::User="$(id -un)" "$@" >&2
}
own_apt update
own_apt install -y --download-only --no-install-recommends "$@"

for folder in bin sbin lib lib64; do
  mkdir -p "$work/root/usr/$folder"
  ln -s "usr/$folder" "$work/root/$folder"
done
for package in "$work"/archives/*.deb; do
  dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$work/root"
done
# A cross compiler would follow an absolute link to the host's files.
find "$work/root" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
  ln -sfn "$(realpath -ms --relative-to="${link%/*}" "$work/root$(readlink "$link")")" "$link"
done
mv "$work/root" "$root"
echo "$root"
