#!/usr/bin/env bash
# Makes the relocatable archive from an installed program, and prints its path. `deploy/package.sh --tarball` runs this.
#
#   deploy/make-archive.sh PREFIX FOLDER
#
# PREFIX has bin/gossamer, lib/gossamer and share/gossamer, with the browser client. The archive and its checksum are written to FOLDER.
# The libraries and their licences come from this machine's Debian packages. Needs patchelf.
set -euo pipefail
export LC_ALL=C
umask 022

die() {
  echo "make-archive.sh: $*" >&2
  exit 1
}

[[ $# -eq 2 ]] || { sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
prefix=$1
folder=$(realpath -m "$2")
addon=gossamer-descriptors.node
for file in bin/gossamer "lib/gossamer/$addon" share/doc/gossamer/LICENSE \
  share/gossamer/{web/index.html,client/{socket.io.js,NOTICES,.admin-ui/index.html}}; do
  [[ -f $prefix/$file ]] || die "$prefix lacks $file"
done
for tool in patchelf strip objdump dpkg-query; do
  command -v "$tool" > /dev/null || die "needs $tool: run deploy/install-deps.sh --package on Debian or Ubuntu"
done

# glibc must match the system's loader. The C++ runtime stays out too, because it needs a newer glibc than the rest does.
of_the_system='^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+))\.so'
# These are compiled into the program. The licence file of Boost.JSON's package covers all of Boost.
header_packages=(libcereal-dev libcli11-dev libmsgpack-cxx-dev)

version=$("$prefix/bin/gossamer" --version)
name=gossamer-${version#gossamer }-linux-$(dpkg --print-architecture)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
top=$(realpath "$work")/$name
licenses=$top/licenses

# libraries_of PROGRAM: prints the name and the path of each library that belongs into the archive.
libraries_of() {
  ldd "$1" | sed -n 's/ (0x[0-9a-f]*)$//; s/^\t\(.*\) => /\1 /p' | grep -vE "$of_the_system" | sort
}

# dpkg knows some files by their path from before /lib was merged into /usr.
package_of() {
  local file
  file=$(realpath "$1")
  { dpkg-query -S "$file" || dpkg-query -S "${file#/usr}"; } 2> /dev/null | sed -n '/^diversion /!s/: .*//p'
}

# add_license WHAT PACKAGE: a package is downloaded if it is not installed, or if the system leaves out documentation.
add_license() {
  local package=${2%:*} format="\${source:Package}=\${source:Version}" source
  local file=/usr/share/doc/$package/copyright
  if [[ -f $file ]]; then
    source=$(dpkg-query -W -f "$format" "$2")
  else
    (cd "$work" && apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$2" >&2) || die "cannot get the licence of $package"
    dpkg-deb -x "$work/$package"_*.deb "$work/unpacked"
    source=$(dpkg-deb -W --showformat "$format" "$work/$package"_*.deb)
    file=$work/unpacked$file
  fi
  cp "$file" "$licenses/$package.txt"
  printf '%-32s %-32s %s\n' "$1" "$package.txt" "$source" >> "$licenses/INDEX"
}

# newest PREFIX: the highest version of the system's symbols that the archive needs.
newest() { objdump -p "$top"/{bin,lib}/* | sed -n "s/.* $1_\([0-9.]*\)$/\1/p" | sort -V | tail -1; }

mkdir -p "$top"/{bin,lib,share} "$licenses" "$folder"
cp -RL "$prefix/share/gossamer" "$top/share/"
if [[ -d $prefix/share/man ]]; then cp -RL "$prefix/share/man" "$top/share/"; fi
echo "While this file exists, bin/gossamer serves the folders beside it by default." > "$top/share/gossamer/relocatable"
strip -o "$top/bin/gossamer" "$prefix/bin/gossamer"
strip -o "$top/bin/$addon" "$prefix/lib/gossamer/$addon"  # socket.io-gossamer loads it from the folder of the program.
# Unlike DT_RUNPATH, DT_RPATH also applies to the libraries' own dependencies. Unlike LD_LIBRARY_PATH, no child inherits it.
patchelf --force-rpath --set-rpath "\$ORIGIN/../lib" "$top/bin/gossamer"

libraries=$(libraries_of "$prefix/bin/gossamer")
while read -r library path; do
  [[ -f $path ]] || die "the program needs $library, which is not installed"
  package=$(package_of "$path") || die "$path belongs to no package, so its licence is unknown"
  cp -L "$path" "$top/lib/$library"
  add_license "$library" "$package"
done <<< "$libraries"
if outside=$(libraries_of "$top/bin/gossamer" | grep -vF " $top/"); then die "the program still loads: $outside"; fi

for package in "${header_packages[@]}"; do add_license headers "$package"; done
cp -RL /usr/share/common-licenses "$licenses/"
cp "$prefix/share/gossamer/client/NOTICES" "$licenses/npm.txt"
cp "$prefix/share/doc/gossamer/LICENSE" "$top/"

# shellcheck source=/dev/null
system=$(. /etc/os-release && echo "$PRETTY_NAME")
cat > "$top/README" << END
$version, a Socket.IO server and cluster

    bin/gossamer cluster --nodes 3    serves a chat at http://localhost:3000
    bin/gossamer --app backend        is the gateway for your web application
    man -l share/man/man1/gossamer.1
    bin/gossamer --help

To upgrade, put the new folder at the same path, and send SIGHUP to the process of "gossamer cluster".
You can move this folder anywhere, and make a symbolic link to bin/gossamer.
The system must have glibc $(newest GLIBC) or later, and a libstdc++ with GLIBCXX_$(newest GLIBCXX).

The libraries in lib/, including OpenSSL, are unchanged copies from $system.
Updates of your system do not reach them, but you may replace them.
licenses/INDEX names the licence file and the source package of each library.
The texts that those files refer to are in licenses/common-licenses.
licenses/npm.txt covers the browser client and the Admin UI.
END

tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX -czf "$work/$name.tar.gz" "$name"
mv "$work/$name.tar.gz" "$folder/"
(cd "$folder" && sha256sum "$name.tar.gz" > "$name.tar.gz.sha256")
echo "$folder/$name.tar.gz"
