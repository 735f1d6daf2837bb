#!/usr/bin/env bash
# Makes the relocatable archive from an installed program, and prints its path. `deploy/package.sh --tarball` runs this.
#
#   deploy/make-archive.sh PREFIX FOLDER
#
# PREFIX is the folder usr of the Debian package, which has GCC's runtime. The archive and its checksum are written to FOLDER.
# The other libraries and their licences come from this machine's Debian packages. Needs patchelf, and GCC for the launcher.
# It warns if apt knows of an update for a bundled library.
set -euo pipefail
export LC_ALL=C
umask 022

die() {
  echo "make-archive.sh: $*" >&2
  exit 1
}

[[ $# -eq 2 ]] || { sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
prefix=$1
folder=$(realpath -m "$2")
addon=gossamer-descriptors.node
launcher=$(dirname "${BASH_SOURCE[0]}")/launcher.cpp
runtime=(libstdc++.so.6 libgcc_s.so.1)
for file in bin/gossamer "lib/gossamer/$addon" "${runtime[@]/#/lib/gossamer/}" share/doc/gossamer/{LICENSE,gcc-runtime.txt} \
  share/gossamer/{web/index.html,client/{socket.io.js,NOTICES,.admin-ui/index.html}}; do
  [[ -f $prefix/$file ]] || die "$prefix lacks $file"
done
"$(dirname "${BASH_SOURCE[0]}")/toolchain.sh" --check gcc
read -ra compiler <<< "${CXX:-c++}"
for tool in patchelf objdump dpkg-query; do
  command -v "$tool" > /dev/null || die "needs $tool: run deploy/install-deps.sh --package on Debian or Ubuntu"
done

# These go into the folder glibc, which only a system with an older one or none uses.
of_the_system='^lib(c|m|dl|rt|pthread|resolv)\.so'
# The system's name services may load these parts of glibc, which must match the rest of it.
for_name_services=(libanl.so.1 libdl.so.2 libnsl.so.1 libnss_{compat,hesiod}.so.2 libpthread.so.0 libresolv.so.2 librt.so.1 libutil.so.1)
# These are compiled into the program. The licence file of Boost.JSON's package covers all of Boost.
header_packages=(libcaf-dev libcereal-dev libcli11-dev libmsgpack-cxx-dev)

version=$("$prefix/bin/gossamer" --version)
name=gossamer-${version#gossamer }-linux-$(dpkg --print-architecture)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
top=$(realpath "$work")/$name
licenses=$top/licenses
bundled_packages=()

# libraries_of COMMAND...: prints the name and the path of each library that a command like ldd lists, without the loader.
libraries_of() {
  "$@" | sed -n 's/ (0x[0-9a-f]*)$//; s/^\t\(.*\) => /\1 /p' | grep -vE '^[^ ]*ld-linux' | sort
}

# dpkg knows some files by their path from before /lib was merged into /usr.
package_of() {
  local file
  file=$(realpath "$1")
  { dpkg-query -S "$file" || dpkg-query -S "${file#/usr}"; } 2> /dev/null | sed -n '/^diversion /!s/: .*//p'
}

# add_to_index WHAT LICENCE SOURCE
add_to_index() { printf '%-32s %-32s %s\n' "$@" >> "$licenses/INDEX"; }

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
  add_to_index "$1" "$package.txt" "$source"
}

# bundle FILE PLACE: copies a file of this machine into the archive, with its licence.
bundle() {
  local package
  [[ -f $1 ]] || die "the program needs ${2#*/}, which is not installed"
  package=$(package_of "$1") || die "$1 belongs to no package, so its licence is unknown"
  cp -L "$1" "$top/$2"
  add_license "$2" "$package"
  bundled_packages+=("$package")
}

# No update of the users' systems reaches the bundled copies. apt knows only the updates in its package lists.
warn_of_updates() {
  local lists pending
  eval "$(apt-config shell lists Dir::State::lists/d)"
  if [[ -z $(find "$lists" -maxdepth 1 -name '*Release' -mtime -7 2> /dev/null) ]]; then
    echo "make-archive.sh: warning: apt's package lists are missing or over a week old, so updates of bundled libraries may be" \
      "unknown. Run this as root, and build again: apt-get update" >&2
  fi
  pending=$(apt-cache policy "${bundled_packages[@]}" | awk '
    /^[^ ]/ { sub(/:$/, ""); package = $0 }
    $1 == "Installed:" { installed = $2 }
    $1 == "Candidate:" && $2 != installed && $2 != "(none)" { print package, installed, "->", $2 }' | sort -u)
  [[ -n $pending ]] || return 0
  echo "make-archive.sh: warning: the archive bundles libraries that have pending updates:
$pending
Run this as root, and build again: apt-get install --only-upgrade $(cut -d' ' -f1 <<< "$pending" | paste -sd' ')" >&2
}

needed_glibc() { objdump -p "$top"/{lib,libexec}/* | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -1; }

mkdir -p "$top"/{bin,glibc,lib,libexec,share} "$licenses" "$folder"
cp -RL "$prefix/share/gossamer" "$top/share/"
if [[ -d $prefix/share/man ]]; then cp -RL "$prefix/share/man" "$top/share/"; fi
echo "While this file exists, bin/gossamer serves the folders beside it by default." > "$top/share/gossamer/relocatable"
"${compiler[@]}" -std=c++23 -Os -Wall -Wextra -static-pie -s -Wl,--gc-sections -o "$top/bin/gossamer" "$launcher"
patchelf --remove-rpath "$top/bin/gossamer"  # conda-forge's GCC adds one, with which a static program crashes at its start.
cp "$prefix/bin/gossamer" "$top/libexec/"
cp "$prefix/lib/gossamer/$addon" "$top/bin/"  # socket.io-gossamer loads it from the folder of the program.
# Unlike DT_RUNPATH, DT_RPATH also applies to the libraries' own dependencies. Unlike LD_LIBRARY_PATH, no child inherits it.
patchelf --force-rpath --set-rpath "\$ORIGIN/../lib" "$top/libexec/gossamer"

cp "$prefix/share/doc/gossamer/gcc-runtime.txt" "$licenses/"
libraries=$(libraries_of ldd "$prefix/bin/gossamer")
while read -r library path; do
  if [[ " ${runtime[*]} " == *" $library "* ]]; then
    cp "$prefix/lib/gossamer/$library" "$top/lib/"
    add_to_index "lib/$library" gcc-runtime.txt "$(sed -n 's/^Source: //p' "$licenses/gcc-runtime.txt")"
  elif [[ $library =~ $of_the_system ]]; then
    bundle "$path" "glibc/$library"
  else
    bundle "$path" "lib/$library"
  fi
done <<< "$libraries"
loader=$(realpath "$(patchelf --print-interpreter "$prefix/bin/gossamer")")
bundle "$loader" glibc/gossamer  # A process gets the name of its loader's file, which ps and pkill use.
for library in "${for_name_services[@]}"; do
  [[ -e $top/glibc/$library ]] || bundle "${loader%/*}/$library" "glibc/$library"
done
loaded=$(libraries_of "$top/glibc/gossamer" --library-path "$top/glibc" --list "$top/libexec/gossamer")
if outside=$(grep -vF " $top/" <<< "$loaded"); then die "the program still loads: $outside"; fi
[[ $("$top/bin/gossamer" --version) == "$version" ]] || die "the launcher does not start the program"

for package in "${header_packages[@]}"; do add_license headers "$package"; done
cp "$launcher" "$licenses/"  # The LGPL demands that users can link it with another glibc.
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
The program uses the system's glibc $(needed_glibc) or later.
On any other Linux, it uses the one in glibc/. The file glibc/gossamer is glibc's loader, ${loader##*/}.

libstdc++ and libgcc come from GCC. The other libraries in lib/ and glibc/, including OpenSSL, are unchanged copies from
$system.
Updates of your system do not reach them, but you may replace them.
glibc and some others are under the LGPL. libstdc++ and libgcc are under the GPL with the GCC Runtime Library Exception.
If you pass these files on, offer their source too. "apt-get source PACKAGE=VERSION" fetches it on that system,
and licenses/gcc-runtime.txt has the address of GCC's.
bin/gossamer contains parts of glibc, libstdc++ and libgcc. To link it with others, run:
    g++ -std=c++23 -static-pie -o bin/gossamer licenses/launcher.cpp
licenses/INDEX names the licence file and the source of each library.
The texts that those files refer to are in licenses/common-licenses.
licenses/npm.txt covers the browser client and the Admin UI.
END

tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX -czf "$work/$name.tar.gz" "$name"
mv "$work/$name.tar.gz" "$folder/"
(cd "$folder" && sha256sum "$name.tar.gz" > "$name.tar.gz.sha256")
warn_of_updates
echo "$folder/$name.tar.gz"
