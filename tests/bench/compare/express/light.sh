#!/usr/bin/env bash
# Compares what single operations cost under a light load, by the number of workers. See --help and README.md.
set -euo pipefail
here=$(dirname "$0")
exec "$here/../start.sh" "$here/light_main.mjs" "$@"
