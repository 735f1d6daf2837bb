#!/usr/bin/env bash
# Builds CAF with ThreadSanitizer, unless it is in the user's cache folder, and prints its folder as the only line on stdout.
#
# The distribution's CAF is not instrumented, so ThreadSanitizer does not see its locks and reports false races.
set -euo pipefail
exec "$(dirname "${BASH_SOURCE[0]}")/../../deploy/build-caf.sh" --tsan "$@"
