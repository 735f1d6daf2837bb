#!/usr/bin/env bash
# Runs the tests of the Redis bridge.
#
#   tests/redis/run.sh [--all] [--repeat N]     --all: also with Node's older adapter
#   tests/redis/run.sh --steps                  the steps of docs/migrating-from-node.md
#
# SERVER_BIN (examples/conformance), GOSSAMER_PROGRAM, EMITTER_BIN and EMITTER_CALLS_BIN are the programs; by default those of build/dev.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
build=$PWD/../../build/dev
export SERVER_BIN=${SERVER_BIN:-$build/examples/conformance/conformance}
export GOSSAMER_PROGRAM=${GOSSAMER_PROGRAM:-$build/gateway/gossamer}
export EMITTER_BIN=${EMITTER_BIN:-$build/examples/emitter/emitter}
export EMITTER_CALLS_BIN=${EMITTER_CALLS_BIN:-$build/tests/redis/emitter_calls}
repeat=1
while [[ $# -gt 0 ]]; do
  case $1 in
    --all) export REDIS_ADAPTERS=all ;;
    --steps) exec node migration.mjs ;;
    --repeat) repeat=${2:?--repeat needs a number}; shift ;;
    *) sed -n '2,6s/^# \{0,1\}//p' run.sh >&2; exit 2 ;;
  esac
  shift
done
for ((i = 0; i < repeat; ++i)); do node --test redis.test.mjs slow_redis.test.mjs connections.test.mjs messages.test.mjs; done
