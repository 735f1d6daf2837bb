#!/usr/bin/env bash
# Compares one Express application on ws, on uWebSockets.js and on gossamer. See --help and README.md.
set -euo pipefail
compare=$(cd "$(dirname "$0")/.." && pwd)
(($(nproc) > 1)) || { echo "needs two CPUs: one for the servers, one for the load" >&2; exit 2; }
if [[ ! $compare/node_modules/.package-lock.json -nt $compare/package-lock.json ]]; then
  npm ci --prefix "$compare" --ignore-scripts >&2 || exit 2
fi
ulimit -n "$(ulimit -Hn)"
exec taskset -c 1 node "$compare/express/main.mjs" "$@"
