#!/usr/bin/env bash
# Installs a group of tools for these tests, unless it is there, and prints its folder. The programs are in FOLDER/bin.
#
#   tests/deploy/tools.sh terraform|moto|awscli|kubernetes|promtool|actionlint|javascript
#
# They are kept in the user's cache folder. moto comes from pip, promtool from Debian, javascript from npm, the rest from conda-forge.
set -euo pipefail

die() {
  echo "tools.sh: $*" >&2
  exit 1
}

case ${1:-} in
  terraform) packages=(terraform=1.15 terraform-provider-aws=6.46) ;;
  moto) packages=('moto[server]==5.2.7') ;;
  awscli) packages=(awscli=2) ;;
  kubernetes) packages=(kubernetes-helm=4 kubernetes-server=1.34 kubernetes-client=1.34 etcd docker-compose) ;;
  actionlint) packages=(actionlint=1.7.12) ;;
  javascript) packages=(@yarnpkg/cli-dist@4.19.0 pnpm@12.32.0 next@16.5.3 react@19.3.1 react-dom@19.3.1 nitropack@2.14.0
    socket.io@4.8.4 "@oven/bun-linux-$(uname -m | sed s/x86_64/x64/)@1.5.0") ;;
  promtool) if apt-cache show promtool > /dev/null 2>&1; then packages=(promtool); else packages=(prometheus); fi ;;
  *) sed -n '2,6s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
folder=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer/tools/$1
mkdir -p "${folder%/*}"
exec 9> "$folder.lock"
flock -w 1800 9 || die "somebody else installs $folder"

if [[ $(cat "$folder/.installed" 2> /dev/null) != "${packages[*]}" ]]; then
  rm -rf "$folder"
  if [[ $1 == moto ]]; then
    python3 -m venv --without-pip "$folder"
    python3 -m pip --python "$folder/bin/python" install -q --disable-pip-version-check "${packages[@]}" >&2 ||
      die "pip cannot install ${packages[*]}"
  elif [[ $1 == javascript ]]; then
    npm install --prefix "$folder" --ignore-scripts --no-audit --no-fund "${packages[@]}" >&2 || die "npm cannot install ${packages[*]}"
    ln -s node_modules/.bin "$folder/bin"
    ln -sf "$folder"/node_modules/{@oven/*/bin/bun,@pnpm/exe.*/pnpm} "$folder/bin/"  # as their install scripts would
  elif [[ $1 == promtool ]]; then
    # Unpacked, because installing it would start a service.
    mkdir -p "$folder"
    (cd "$folder" && apt-get -qq download "${packages[@]}" >&2 && dpkg-deb -x ./*.deb . && rm ./*.deb && ln -s usr/bin bin) ||
      die "cannot unpack Debian's ${packages[*]}"
  else
    command -v micromamba > /dev/null || die "needs micromamba in PATH, to install ${packages[*]} from conda-forge"
    micromamba create -q -y -p "$folder" -c conda-forge --override-channels "${packages[@]}" >&2 ||
      die "micromamba cannot install ${packages[*]}"
  fi
  echo "${packages[*]}" > "$folder/.installed"
fi
echo "$folder"
