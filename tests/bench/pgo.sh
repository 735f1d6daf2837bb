#!/usr/bin/env bash
# Builds the conformance server with g++'s profile-guided optimisation, and prints its path.
#
#   tests/bench/pgo.sh build/release/gateway/gossamer
#
# The argument generates the training load. PORT is the server's port meanwhile (4100).
set -euo pipefail
generator=$(realpath "${1:?name a gossamer program}")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=build/pgo
server=$build/examples/conformance/conformance
export PORT=${PORT:-4100}

build_with() {
  cmake --preset release -B "$build" -DGOSSAMER_BENCH=OFF -DCMAKE_CXX_FLAGS="$1" >&2
  CCACHE_DISABLE=1 cmake --build "$build" --target conformance -j "$(nproc)" >&2
}
train() { "$generator" bench "$@" "http://127.0.0.1:$PORT" --quiet --duration 2 >&2; }

build_with -fprofile-generate
find "$build" -name '*.gcda' -delete
PROFILE=load LANES=1 "$server" >&2 &
pid=$!
trap 'kill "$pid"' EXIT
curl -s -o /dev/null --retry 20 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$PORT/"
train echo --in-flight 10
train echo --in-flight 10 --ack
train echo --transport polling
train broadcast --clients 400 --in-flight 4
train rooms --clients 400
train churn --clients 20
trap - EXIT
kill "$pid"
wait "$pid"
build_with '-fprofile-use -fprofile-partial-training -fprofile-correction -w'
realpath "$server"
