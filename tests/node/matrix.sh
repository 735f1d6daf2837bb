#!/usr/bin/env bash
# matrix.sh BUILD_FOLDER MAJOR RELEASE: runs the suites of this folder on one Node and one release of socket.io, without the controls.
#
# BUILD_FOLDER is this folder's part of the build. If that Node is missing, the suites run on the machine's, and a pass counts as a skip.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

report=$1/matrix-$2-$3.xml
export SOCKET_IO_RELEASE=$3 TEST_NODE=$2
status=0
message=$(./find-node.sh "$2" 2>&1) || status=$?
case $status in
  0) ;;
  77) unset TEST_NODE ;;
  *) echo "$message"; exit 1 ;;
esac

rm -f "$report"
ctest --test-dir "$1" -L '^(default|extended)$' -E '_control$' -j "$((2 * $(nproc)))" --output-on-failure --no-label-summary \
  --output-junit "$report" --test-output-size-passed 100000000 --test-output-size-failed 100000000 || true
python3 -B ../runner/summary.py "$report"
((status == 0)) || echo "$message. The suites have passed on Node $(node --version) instead"
exit "$status"
