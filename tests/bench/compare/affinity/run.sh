#!/usr/bin/env bash
# Measures what affinity by key costs a Node application. See --help and README.md.
set -euo pipefail
compare=$(cd "$(dirname "$0")/.." && pwd)
(($(nproc) > 1)) || { echo "needs two CPUs: one for the servers, one for the load" >&2; exit 2; }
if [[ ! $compare/node_modules/.package-lock.json -nt $compare/package-lock.json ]]; then
  npm ci --prefix "$compare" --ignore-scripts >&2 || exit 2
fi
ulimit -n "$(ulimit -Hn)"
exec taskset -c 1 node "$compare/affinity/main.mjs" "$@"
