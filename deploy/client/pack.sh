#!/usr/bin/env bash
# Packs the client module as the npm package gossamer-client, and prints its path. `deploy/package.sh --npm` runs this.
#
#   deploy/client/pack.sh [FOLDER]     default: build/package
set -euo pipefail
umask 022

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
folder=${1:-$here/../../build/package}
[[ $# -le 1 && $folder != -* ]] || { sed -n '2,4s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
command -v npm > /dev/null || { echo "pack.sh: needs npm, which is not installed" >&2; exit 1; }
version=$(node -p 'require(process.argv[1]).version' "$here/../../gateway/npm_package/package.json")
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir package
cp "$here"/../../gateway/client_module/gossamer.{mjs,d.mts} "$here/../../LICENSE" package
cat > package/package.json << END
{
  "name": "gossamer-client",
  "version": "$version",
  "description": "Keeps a Socket.IO client of gossamer supplied with tokens, in its rooms, and up to date with their histories",
  "license": "MIT",
  "private": true,
  "type": "module",
  "sideEffects": false,
  "main": "gossamer.mjs",
  "types": "gossamer.d.mts",
  "exports": {
    ".": {"types": "./gossamer.d.mts", "default": "./gossamer.mjs"},
    "./package.json": "./package.json"
  },
  "peerDependencies": {"socket.io-client": "^4.8.0"}
}
END
echo "The client module for gossamer's backend mode. Its guide is docs/client.md in gossamer's repository." > package/README.md

file=$(npm pack ./package --offline --no-update-notifier --cache cache --loglevel error)
mv "$file" "$folder/"
echo "$folder/$file"
