#!/usr/bin/env bash
# Makes the two npm packages from the relocatable archive, and prints their paths. `deploy/package.sh --npm` runs this.
#
#   deploy/make-npm.sh ARCHIVE FOLDER
#
# The first package is gateway/npm_package. The second has the program, for the architecture of the archive.
# Neither depends on the other, because npm would ask a registry for that name, which anybody could take there.
set -euo pipefail
umask 022

die() {
  echo "make-npm.sh: $*" >&2
  exit 1
}

[[ $# -eq 2 ]] || { sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
sources=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../gateway/npm_package")
folder=$(realpath -m "$2")
"$(dirname "${BASH_SOURCE[0]}")/toolchain.sh" --check node
version=$(node -p 'require(process.argv[1]).version' "$sources/package.json")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -xzf "$1" -C "$work" || die "cannot unpack $1"
top=$(ls "$work")
case $top in
  "gossamer-$version-linux-amd64") name=socket.io-gossamer-linux-x64 ;;
  "gossamer-$version-linux-arm64") name=socket.io-gossamer-linux-arm64 ;;
  *) die "the archive has $top, but gateway/npm_package/package.json needs gossamer $version for amd64 or arm64" ;;
esac
cd "$work"
mv "$top" program
[[ -f program/bin/gossamer-descriptors.node ]] || die "the archive lacks bin/gossamer-descriptors.node"
links=$(find program -type l)
[[ -z $links ]] || die "npm would drop these symbolic links: $links"

cp -RL "$sources" library
cp program/LICENSE library/
# Yarn and pnpm let a package load only those that it declares. They take these entries for optional peers, which they never
# download. npm ignores the entries, because `peerDependencies` lacks them.
node - << 'END'
const manifest = require('./library/package.json');
manifest.peerDependenciesMeta ??= {};
for (const cpu of ['x64', 'arm64']) manifest.peerDependenciesMeta[`socket.io-gossamer-linux-${cpu}`] = { optional: true };
require('node:fs').writeFileSync('library/package.json', `${JSON.stringify(manifest, null, 2)}\n`);
END

rm -r program/share program/licenses/npm.txt
about="The gossamer program for the package socket.io-gossamer"
sed -i -n -e "1i $about $version\n" -e '/^The program uses/,/common-licenses/p' program/README
# With the fields `os`, `cpu` or `libc`, npm would refuse to install the whole project on any other system.
# `preferUnplugged` tells Yarn to unpack the files, so that the program can run.
cat > program/package.json << END
{
  "name": "$name",
  "version": "$version",
  "description": "$about",
  "license": "SEE LICENSE IN README",
  "private": true,
  "main": "index.cjs",
  "preferUnplugged": true
}
END
echo "LICENSE covers gossamer itself." >> program/README
files=$(find program -type f ! -name package.json -printf "  path.join(__dirname, '%P'),\n" | LC_ALL=C sort)
cat > program/index.cjs << END
// Names each file of this package for the tools that deploy only what they can trace, such as Next and Nitro.
const path = require('path');

module.exports = [
$files
];
END

mkdir -p "$folder"
for package in library program; do
  file=$(npm pack "./$package" --offline --no-update-notifier --cache cache --loglevel error)
  mv "$file" "$folder/"
  echo "$folder/$file"
done
