#!/usr/bin/env bash
# Repeats the table of README.md and docs/performance.md, with the program that deploy/quickstart.sh builds.
# It needs two idle CPUs and Node.js 26. The arguments are those of compare/express/run.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
deploy/install-deps.sh --tests >&2
deploy/quickstart.sh --build-only >&2
exec tests/bench/compare/express/run.sh --gossamer build/quickstart/gateway/gossamer "$@"
