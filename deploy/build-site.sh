#!/usr/bin/env bash
# Builds the manual in docs/ as a site with search, in build/site. Installs MkDocs Material into build/site-tools first.
#
#   deploy/build-site.sh                  builds it; fails on a broken link or redirect, or a page that the navigation lacks
#   deploy/build-site.sh --serve [PORT]   then serves it at http://127.0.0.1:8000, because the search needs a web server
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,5s/^# \{0,1\}//p' deploy/build-site.sh; }
say() { echo "build-site: $*"; }
refuse() {
  usage >&2
  echo "build-site: $*" >&2
  exit 2
}

port=
case ${1:-} in
  '') ;;
  --serve)
    port=${2:-8000}
    [[ $# -le 2 && $port =~ ^[0-9]{1,5}$ ]] || refuse "--serve takes one port, got '${*:2}'"
    ;;
  -h | --help) usage; exit 0 ;;
  *) refuse "unknown option $1" ;;
esac

tools=build/site-tools
# Some of the packages are compiled for one version of Python.
wanted() { python3 --version && cat deploy/site/requirements.txt; }
python3 -m pip --version > /dev/null 2>&1 || deploy/install-deps.sh --site
if ! wanted | cmp -s - "$tools/.installed"; then
  say "installing MkDocs Material into $tools"
  rm -rf "$tools"
  PIP_ROOT_USER_ACTION=ignore python3 -m pip install -q --disable-pip-version-check --no-deps --target "$tools" \
    -r deploy/site/requirements.txt
  wanted > "$tools/.installed"
fi

# The first variable hides a notice about later versions of MkDocs, which the pins keep out.
NO_MKDOCS_2_WARNING=1 PYTHONPATH=$tools python3 -B -m mkdocs build --config-file deploy/site/mkdocs.yml
say "the site is in build/site"
[[ -z $port ]] || exec python3 -m http.server --bind 127.0.0.1 --directory build/site "$port"
