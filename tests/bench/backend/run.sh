#!/usr/bin/env bash
# Compares `gossamer --app backend` with Centrifugo, and prints a Markdown table. README.md has the settings.
#
#   run.sh [--quick] [publish] [connect] [hook] [whisper] [memory] [history]
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
module=github.com/centrifugal/centrifugo/v6
version=v6.9.1
centrifugo=$root/build/centrifugo/centrifugo
gossamer=${SERVER_BIN:-$root/build/release/gateway/gossamer}

fail() { echo "$1" >&2; exit 2; }

(($(nproc) > 1)) || fail "needs two CPUs: one for the server, one for the load"
[[ -x $gossamer ]] || fail "$gossamer is missing: build the preset release, or set SERVER_BIN"
[[ -d $root/tests/clients/node_modules/ws ]] || fail "needs \`npm ci --prefix tests/clients\`"

# A Go program lists its modules and their versions as text.
if ! grep -qsF "$module"$'\t'"$version"$'\t' "$centrifugo"; then
  go=$(PATH=$PATH:/usr/local/go/bin command -v go) || fail "needs Go to build Centrifugo"
  echo "building Centrifugo $version" >&2
  GOBIN=$(dirname "$centrifugo") CGO_ENABLED=0 nice "$go" install -ldflags "-s -w -X $module/internal/build.Version=${version#v}" \
    "$module@$version" >&2 || fail "could not build Centrifugo"
fi

ulimit -n "$(ulimit -Hn)"
SERVER_BIN=$(realpath "$gossamer") CENTRIFUGO=$centrifugo PEER_VERSION=$version exec taskset -c 1 node "$here/main.mjs" "$@"
