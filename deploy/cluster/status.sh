#!/usr/bin/env bash
# Says which hosts of a cluster are up, which release they run, and what their nodes see.
# The exit code is 0 if all listed nodes are ready and linked, and have the same archive.
#
#   deploy/cluster/status.sh [--inventory FILE]
# shellcheck source=deploy/cluster/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
options "$@"

begin
survey
for i in "${!host[@]}"; do
  report "$i" survey || continue
  if is_up "$i"; then echo "${host[i]}: up, pid $(field "$i" survey pid), $(release_text "$i")"; else echo "${host[i]}: down"; fi
  field "$i" survey table
done
problems=$(problems)
if [[ -z $problems ]]; then report_cluster; else show_problems "$problems"; fi
check_archives && [[ -z $problems ]]
