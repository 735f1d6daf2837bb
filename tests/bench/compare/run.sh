#!/usr/bin/env bash
# Compares gossamer with other Socket.IO servers, and prints Markdown tables. See --help and README.md.
set -euo pipefail
here=$(dirname "$0")
exec "$here/start.sh" "$here/main.mjs" "$@"
