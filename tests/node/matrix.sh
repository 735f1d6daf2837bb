#!/usr/bin/env bash
# matrix.sh BUILD_FOLDER RELEASE: runs the suites of this folder on one release of socket.io.
#
# BUILD_FOLDER is this folder's part of the build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

report=$1/matrix-$2.xml
export SOCKET_IO_RELEASE=$2
rm -f "$report"
ctest --test-dir "$1" -L '^(default|extended)$' -j "$((2 * $(nproc)))" --output-on-failure --no-label-summary \
  --output-junit "$report" --test-output-size-passed 100000000 --test-output-size-failed 100000000 || true
python3 -B ../runner/summary.py "$report"
