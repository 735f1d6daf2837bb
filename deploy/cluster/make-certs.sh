#!/usr/bin/env bash
# Makes certificates for the clients' port: a private authority, and a certificate for each host with its names and addresses.
#
#   deploy/cluster/make-certs.sh FOLDER NAME[,NAME|ADDRESS...]...
#   deploy/cluster/make-certs.sh --new-authority FOLDER NAME...
#
# The first name of each argument names its files: FOLDER/web1.pem and FOLDER/web1.key, for --tls-cert and --tls-key. Clients trust
# FOLDER/authorities.pem. Call it again to renew the certificates: they are valid for 90 days. With --new-authority, clients that have
# the new authorities.pem trust both authorities, so first give it to them, and then the certificates to the hosts.
set -euo pipefail

usage() { sed -n '2,10s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
die() {
  echo "make-certs.sh: $*" >&2
  exit 1
}

publish() {
  local draft
  for draft in "$drafts"/*; do [[ -s $draft ]] || die "cannot write $folder/${draft##*/}"; done
  mv "$drafts"/* "$folder"
}

renew_authority=no
case ${1:-} in
  -h | --help) usage; exit 0 ;;
  --new-authority) renew_authority=yes; shift ;;
  -*) die "unknown option $1" ;;
esac
[[ $# -ge 2 ]] || { usage >&2; exit 2; }
folder=$1
shift
umask 077
mkdir -p "$folder"
# The files get their names only when they are whole, so a full disk destroys no key that is in use.
drafts=$(mktemp -d "$folder/.drafts.XXXXXX")
trap 'rm -rf "$drafts"' EXIT

if [[ $renew_authority == yes || ! -s $folder/authority.key ]]; then
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=gossamer $(date +%F)" \
    -addext basicConstraints=critical,CA:TRUE,pathlen:0 -addext keyUsage=critical,keyCertSign,cRLSign \
    -keyout "$drafts/authority.key" -out "$drafts/authority.pem" 2> /dev/null || die "openssl cannot make the authority"
  # The newest first. The old one stays for certificates that are still in use.
  cp "$drafts/authority.pem" "$drafts/authorities.pem"
  [[ ! -e $folder/authorities.pem ]] || cat "$folder/authorities.pem" >> "$drafts/authorities.pem"
  publish
fi

for host in "$@"; do
  IFS=, read -ra names <<< "$host"
  file=$drafts/${names[0]}
  list=
  for name in "${names[@]}"; do
    if [[ $name =~ ^[0-9.]+$ || $name == *:* ]]; then list+=,IP:$name; else list+=,DNS:$name; fi
  done
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=${names[0]}" -keyout "$file.key" -out "$file.request" 2> /dev/null
  openssl x509 -req -in "$file.request" -CA "$folder/authority.pem" -CAkey "$folder/authority.key" -days 90 -set_serial "0x$(openssl rand -hex 16)" \
    -extfile <(printf 'subjectAltName=%s\nbasicConstraints=CA:FALSE\nextendedKeyUsage=serverAuth,clientAuth\n' "${list#,}") \
    -out "$file.pem" 2> /dev/null || die "openssl refuses $host"
  rm "$file.request"
  publish
  echo "make-certs.sh: $folder/${names[0]}.pem for ${names[*]}"
done
