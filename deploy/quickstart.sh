#!/usr/bin/env bash
# From a fresh clone to a running chat: installs what is missing, builds the gossamer program, fetches
# the browser client, and serves the chat page on three nodes of one cluster. Ctrl-C ends them.
#
#   deploy/quickstart.sh [--port N] [--nodes N] [--build-only] [--connection-state-recovery=false]
#
#   --port N       where clients connect; each node also has a port of its own after it (default: 3000)
#   --nodes N      how many nodes, 1 to 9 (default: 3)
#   --build-only   everything but the start
#   --connection-state-recovery=false
#                  a client that reconnects gets a new session (default: it continues its old one)
#
# The messages are kept in build/chat/chat.db, unless GOSSAMER_STORE or GOSSAMER_STORE_FILE is set. An empty one means no store.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,13s/^# \{0,1\}//p' deploy/quickstart.sh; }
say() { echo "quickstart: $*"; }
die() {
  echo "quickstart: $*" >&2
  exit 1
}

# The first of a free port for each node. The supervisor would find them too, but the address is printed before it starts.
free_ops_port() {
  local first=9464 next taken
  taken=$(awk '$4 == "0A" { print $2 }' /proc/net/tcp*)
  for ((next = first; next < first + nodes; next++)); do
    if [[ $taken == *$(printf ':%04X' "$next")* ]] || ((next >= port && next <= port + nodes)); then first=$((next + 1)); fi
  done
  echo "$first"
}

port=3000
nodes=3
start=yes
recovery=${GOSSAMER_CONNECTION_STATE_RECOVERY:-true}
while [[ $# -gt 0 ]]; do
  case $1 in
    --port) port=${2:-}; [[ $# -eq 1 ]] || shift ;;
    --port=*) port=${1#*=} ;;
    --nodes) nodes=${2:-}; [[ $# -eq 1 ]] || shift ;;
    --nodes=*) nodes=${1#*=} ;;
    --build-only) start=no ;;
    --connection-state-recovery) recovery=true ;;
    --connection-state-recovery=true | --connection-state-recovery=false) recovery=${1#*=} ;;
    -h | --help) usage; exit 0 ;;
    *) usage >&2; die "unknown option $1" ;;
  esac
  shift
done
[[ $port =~ ^[0-9]+$ && $port -ge 1 && $port -le 65535 ]] || die "--port needs a number from 1 to 65535, got '$port'"
[[ $nodes =~ ^[1-9]$ ]] || die "--nodes needs a number from 1 to 9, got '$nodes'"

build=build/quickstart  # deploy/package.sh builds here too.
client=build/client
web=examples/chat/web
log=$build/log.txt

deploy/install-deps.sh
pages=(--client-dir "$client" --web-dir "$web")
if ! deploy/client/fetch.sh "$client"; then
  say "going on without the chat page and the Admin UI; run this again when npm works"
  pages=()
fi

# CMake cannot change the generator of a build folder.
generator=$(sed -n 's/^CMAKE_GENERATOR:INTERNAL=//p' "$build/CMakeCache.txt" 2> /dev/null || true)
if [[ ! -e $build/build.ninja && ! -e $build/Makefile ]]; then
  rm -f "$build/CMakeCache.txt"  # An attempt that failed must not fix the choice of tools.
  if command -v ninja > /dev/null; then generator=Ninja; else generator="Unix Makefiles"; fi
fi

say "building (the first time takes some minutes)"
mkdir -p "$build"
cmake --preset release -B "$build" -G "${generator:-Ninja}" -DGOSSAMER_BENCH=OFF -DGOSSAMER_EXAMPLES=OFF > "$log" 2>&1 ||
  { grep -A 20 -m 1 'CMake Error' "$log" >&2 || tail -20 "$log" >&2; die "cmake failed; docs/building.md lists what it needs"; }
sed -n 's/^-- \(jemalloc is missing\)/quickstart: \1/p' "$log"
deploy/watch-build.sh "$log" "$build" gossamer ||
  { grep -A 5 -m 5 'error' "$log" >&2 || tail -20 "$log" >&2; die "the build failed"; }

program=$(find "$build" -type f -name gossamer -perm -u+x -print -quit)
[[ -n $program ]] || die "the build made no program named gossamer"
say "built $program"
[[ $start == yes ]] || exit 0
[[ -d $web ]] || die "there is no chat page in $web"

last=$((port + nodes))
if [[ ${#pages[@]} -ne 0 ]]; then
  say "the chat is at http://localhost:$port (open it in two tabs; Ctrl-C ends the server)"
else
  say "Socket.IO clients can connect to http://localhost:$port, which has no page (Ctrl-C ends the server)"
fi
say "it has $nodes nodes behind that port; each also has its own, from $((port + 1)) to $last"
say "see them with: $program members"

if [[ ! -v GOSSAMER_STORE && ! -v GOSSAMER_STORE_FILE ]]; then
  (umask 077 && mkdir -p build/chat)
  export GOSSAMER_STORE=sqlite:$PWD/build/chat/chat.db
  say "the messages are kept in ${GOSSAMER_STORE#sqlite:}; delete its folder for an empty chat"
fi

export GOSSAMER_OPS_LISTEN=${GOSSAMER_OPS_LISTEN-127.0.0.1:$(free_ops_port)}
if [[ -n $GOSSAMER_OPS_LISTEN && ${#pages[@]} -ne 0 ]]; then
  password="as you have set it"
  if [[ -z ${GOSSAMER_ADMIN_UI_PASSWORD:-}${GOSSAMER_ADMIN_UI_PASSWORD_FILE:-} ]]; then
    password=$(od -An -N12 -tx1 /dev/urandom | tr -d ' ')
    export GOSSAMER_ADMIN_UI_PASSWORD=$password # Other users could read a flag.
  fi
  say "the Admin UI is at http://$GOSSAMER_OPS_LISTEN/admin/"
  say "log in with server URL http://$GOSSAMER_OPS_LISTEN, username admin, password $password"
fi
exec "$program" cluster --nodes "$nodes" --port "$port" --node-ports $((port + 1)) -- \
  "${pages[@]}" --log-level warn --connection-state-recovery="$recovery"
