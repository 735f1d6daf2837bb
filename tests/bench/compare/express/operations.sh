#!/usr/bin/env bash
# Compares the operations that cost the most on gossamer, by the number of workers. See --help and README.md.
set -euo pipefail
here=$(dirname "$0")
exec "$here/../start.sh" "$here/operations_main.mjs" "$@"
