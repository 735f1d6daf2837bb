#!/usr/bin/env bash
# Runs a command in the virtual environment build/openapi, which is made anew when requirements.txt or Python has changed.
#
#   tests/openapi/with-tools.sh COMMAND...
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
folder=${here%/tests/openapi}/build/openapi
wanted=$(python3 --version && cat "$here/requirements.txt")

mkdir -p "${folder%/*}"
exec 9> "$folder.lock"
flock -w 1800 9 || { echo "with-tools.sh: somebody else installs $folder" >&2; exit 1; }
if [[ $(cat "$folder/.installed" 2> /dev/null) != "$wanted" ]]; then
  # Without a pip of its own, the environment does not need Debian's python3-venv.
  python3 -m venv --clear --without-pip "$folder"
  python3 -m pip --python "$folder/bin/python" install -q --disable-pip-version-check --no-deps -r "$here/requirements.txt" >&2
  echo "$wanted" > "$folder/.installed"
fi
PATH=$folder/bin:$PATH PYTHONPATH=$here:$here/../program:$here/../runner exec "$@" 9>&-
