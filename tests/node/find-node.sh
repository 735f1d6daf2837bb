#!/usr/bin/env bash
# find-node.sh MAJOR: prints the path of a Node of this major version.
#
# It takes the program that the variable NODE_<MAJOR> names, or one in PATH, or one from conda-forge, which micromamba installs
# into the user's cache folder.
# If there is none, it prints the remedy and exits with 77, which CTest counts as a skip.
set -euo pipefail

die() {
  echo "find-node.sh: $*" >&2
  exit 1
}

major=${1:-}
[[ $major =~ ^[1-9][0-9]*$ ]] || die "needs a major version of Node, got '$major'"
has_major() { [[ $("$1" --version 2> /dev/null) == "v$major."* ]]; }

variable=NODE_$major
if [[ -n ${!variable:-} ]]; then
  has_major "${!variable}" || die "$variable is ${!variable}, which is not the program of Node $major"
  realpath "$(type -P "${!variable}")"
  exit 0
fi

mapfile -t candidates < <(type -aP node "node$major")
for candidate in "${candidates[@]}"; do
  if has_major "$candidate"; then
    realpath "$candidate"
    exit 0
  fi
done

folder=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer/tools/node$major
mkdir -p "${folder%/*}"
exec 9> "$folder.lock"
flock -w 1800 9 || die "somebody else installs $folder"
if [[ ! -e $folder/.installed ]]; then
  rm -rf "$folder"
  if command -v micromamba > /dev/null; then
    micromamba create -q -y -p "$folder" -c conda-forge --override-channels "nodejs=$major" >&2 ||
      die "micromamba cannot install Node $major"
  else
    echo "Node $major is missing: put it or micromamba into PATH, or set $variable to its program" >&2
    exit 77
  fi
  has_major "$folder/bin/node" || die "$folder/bin/node does not run as Node $major"
  touch "$folder/.installed"
fi
echo "$folder/bin/node"
