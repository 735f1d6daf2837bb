#!/usr/bin/env bash
# Assembles the page of the Admin UI with its fonts, so that a browser needs no other host. fetch.sh runs this.
#
#   deploy/client/admin-ui.sh NODE_MODULES NEW_FOLDER
set -euo pipefail

[[ $# -eq 2 ]] || { sed -n '2,4s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
admin=$1/@socket.io/admin-ui
icons=$1/@mdi/font
roboto=$1/@fontsource/roboto
page=$2

mkdir "$page"
cp -R "$admin/ui/dist/." "$admin/LICENSE" "$(dirname "${BASH_SOURCE[0]}")/NOTICES" "$page"
find "$page" -name '*.map' -delete

# The style sheets also name older formats, which a browser that knows WOFF2 never requests.
mkdir -p "$page"/{icons/css,icons/fonts,roboto/files}
cp "$icons/css/materialdesignicons.min.css" "$page/icons/css"
cp "$icons"/fonts/*.woff2 "$page/icons/fonts"
for weight in 100 300 400 500 700 900; do
  cat "$roboto/$weight.css" >> "$page/roboto/roboto.css"
  cp "$roboto"/files/*-"$weight"-normal.woff2 "$page/roboto/files"
done

sed -e 's|https://[^"]*family=Roboto[^"]*|roboto/roboto.css|' -e 's|https://[^"]*/@mdi/font@[^/]*|icons|' \
  "$admin/ui/dist/index.html" > "$page/index.html"
if grep -o 'https\?://[^"]*' "$page/index.html" >&2; then
  echo "admin-ui.sh: the page would still load these files from other hosts" >&2
  exit 1
fi
