#!/usr/bin/env bash
# with-node.sh COMMAND...: runs a command with the Node of the major version TEST_NODE as `node`, or else with the machine's.
set -euo pipefail

[[ -n ${TEST_NODE:-} ]] || exec "$@"
program=$("$(dirname "${BASH_SOURCE[0]}")/find-node.sh" "$TEST_NODE")
# The program's own folder stays out of PATH, because it may have other tools that the tests use, such as openssl.
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
ln -s "$program" "$folder/node"
PATH=$folder:$PATH "$@"
