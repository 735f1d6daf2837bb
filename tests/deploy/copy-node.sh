#!/usr/bin/env bash
# copy-node.sh ROOT: copies this machine's Node and npm into ROOT/usr/local, with the libraries of their own installation.
# A root without a cache of the loader does not offer those libraries to other programs.
set -euo pipefail
node=$(realpath "$(command -v node)")
target=$1/usr/local
mkdir -p "$target"/{bin,lib/node_modules}
install "$node" "$target/bin/node"
ldd "$node" | sed -n 's/.* => \(.*\) (0x.*/\1/p' | while read -r library; do
  [[ $(realpath "$library") != "${node%/bin/node}"/lib/* ]] || cp -L "$library" "$target/lib/"
done
cp -R "$(realpath -m "$(command -v npm)/../..")" "$target/lib/node_modules/npm"
for command in npm npx; do ln -s "../lib/node_modules/npm/bin/$command-cli.js" "$target/bin/$command"; done
