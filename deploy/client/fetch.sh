#!/usr/bin/env bash
# Puts the official browser client of Socket.IO, every bundle of it, and gossamer's client module into a folder:
#
#   deploy/client/fetch.sh [FOLDER]     default: build/client
#
# The page of the Admin UI goes into FOLDER/.admin-ui; the dot keeps it off the clients' port.
# That page and the bundles come from npm by the lock file beside this script, unless they are there.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
folder=${1:-$here/../../build/client}
bundles=(socket.io.js socket.io.min.js socket.io.esm.min.js socket.io.msgpack.min.js)

mkdir -p "$folder"
cp "$here"/../../gateway/client_module/gossamer.{mjs,d.mts} "$here/NOTICES" "$folder"
if cmp -s "$here/package-lock.json" "$folder/.lock"; then
  exit 0
fi
if ! command -v npm > /dev/null; then
  echo "fetch.sh: the browser client and the Admin UI come from npm, which is not installed" >&2
  exit 1
fi

# Installed in a folder of its own, so that nothing is written beside the sources.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here/package.json" "$here/package-lock.json" "$here/.npmrc" "$work"
if ! (cd "$work" && npm ci --ignore-scripts --no-audit --no-fund > log 2>&1); then
  tail -20 "$work/log" >&2
  echo "fetch.sh: npm could not install the browser client and the Admin UI" >&2
  exit 1
fi

dist=$work/node_modules/socket.io-client/dist
for bundle in "${bundles[@]}"; do
  cp "$dist/$bundle" "$dist/$bundle.map" "$folder"
done
cp "$work/node_modules/socket.io-client/LICENSE" "$folder/LICENSE"

rm -rf "$folder/.admin-ui"
"$here/admin-ui.sh" "$work/node_modules" "$folder/.admin-ui"

cp "$here/package-lock.json" "$folder/.lock"
echo "fetch.sh: $(sed -n 's/.*v\([0-9.]*\)$/\1/p' "$folder/socket.io.js" | head -1) of the browser client is in $folder, with the Admin UI"
