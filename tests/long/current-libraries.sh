#!/usr/bin/env bash
# Builds gossamer with the newest libraries, in a fresh Debian sid: the program as the quickstart does, and
# tests/consumer with FetchContent. The program must then pass the suites that need only Python.
#
#   tests/long/current-libraries.sh
#
# It uses the committed files, and needs root; see debian.sh.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

if [[ ${1:-} != --inside ]]; then
  [[ $# -eq 0 ]] || { sed -n '2,7s/^# \{0,1\}//p' tests/long/current-libraries.sh >&2; exit 2; }
  read -ra libraries < <(deploy/install-deps.sh --libraries)
  exec tests/long/debian.sh sid tests/long/current-libraries.sh --inside "${libraries[@]}"
fi

apt-get -qq update || echo "going on with the package lists that debootstrap has fetched"
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
  binutils libc6-dev ninja-build pkgconf ccache mold git openssl "${@:2}" > /dev/null
dpkg-query -W "${@:2}"

deploy/quickstart.sh --build-only
for name in config commands run; do
  GOSSAMER_PROGRAM=$PWD/build/quickstart/gateway/gossamer python3 -B "tests/program/${name}_test.py"
done
cmake -D way=fetch_content -D source="$PWD/tests/consumer" -D gossamer_source="$PWD" -D gossamer_build="$PWD/build/quickstart" \
  -P tests/consumer/use.cmake
