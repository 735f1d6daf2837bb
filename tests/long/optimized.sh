#!/usr/bin/env bash
# Runs the suites that need nothing but the program on the optimised program: backend mode, the chat, Node applications, the
# protocols through them, and their plans of the nemesis.
#
#   tests/long/optimized.sh [PROGRAM [OPTIONS OF CTEST...]]
#
# Without a PROGRAM, `deploy/package.sh --optimized` builds one. The npm packages of the tests must be installed, as by tests/run.sh.
set -euo pipefail
program=${1:+$(realpath "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
if [[ -z $program ]]; then
  deploy/package.sh --optimized >&2
  program=build/optimized/gateway/gossamer
fi

# This folder is only configured, so its suites find the copies in the place of their own build.
build=build/optimized-tests
cmake --preset dev -B "$build" > /dev/null
cp --remove-destination "$program" "$(dirname "$program")/gossamer-descriptors.node" "$build/gateway/"
unset TEST_FILTER TEST_SLOWNESS GOSSAMER_INTERNAL_TIMEOUT_FACTOR
exec ctest --test-dir "$build" --output-on-failure --no-tests=error -j "$((2 * $(nproc)))" -E '_(control|fuzz|test)$' \
  -R '^(clients_backend_|clients_chat|node_|cluster_(backend|recovery)$|nemesis_(node|affinity)$|compat_(program|backend)$)' "${@:2}"
