#!/usr/bin/env bash
# Checks what the scripts need, on the operator's machine and on each host. Even bash 3 can run this file.

# lacking_needs TOOL...: prints what is missing, of these tools and of those that both sides use.
lacking_needs() {
  local name lacks=''
  case $BASH_VERSION in [123].* | 4.[0-3].*) lacks=", bash 4.4 or later instead of $BASH_VERSION" ;; esac
  for name in base64 grep od sed sha256sum "$@"; do command -v "$name" > /dev/null || lacks="$lacks, $name"; done
  stat -c %a / > /dev/null 2>&1 || lacks="$lacks, the stat of GNU coreutils"
  echo "${lacks#, }"
}
