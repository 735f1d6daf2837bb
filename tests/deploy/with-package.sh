#!/usr/bin/env bash
# Runs a command with GOSSAMER_PACKAGE, the path of the program's Debian package. Without that variable it builds one.
set -euo pipefail
GOSSAMER_PACKAGE=${GOSSAMER_PACKAGE:-$("$(dirname "${BASH_SOURCE[0]}")/../../deploy/package.sh")}
export GOSSAMER_PACKAGE
exec "$@"
