#!/usr/bin/env bash
# Checks or installs the four tools whose versions gossamer requires.
#
#   deploy/toolchain.sh --check TOOL...      exits with 1 if one of these is missing or too old: gcc, cmake, node, python
#   deploy/toolchain.sh --install [FOLDER]   installs all four from conda-forge, and prints the folder to put first in PATH
#
# The installation needs micromamba, and takes 1 GB. FOLDER is /opt/gossamer-toolchain for root, and otherwise
# ~/.local/share/gossamer/toolchain. Programs from that GCC load its libstdc++ from FOLDER. Delete FOLDER to remove it all.
set -euo pipefail

declare -A minimum=([gcc]=16 [cmake]=4.4 [node]=26 [python]=3.15)
declare -A title=([gcc]=GCC [cmake]=CMake [node]=Node.js [python]=Python)
declare -A program=([gcc]=${CXX:-c++} [cmake]=cmake [node]=node [python]=python3)  # CMake takes that compiler.
get_micromamba="https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"

usage() { sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
say() { echo "toolchain: $*" >&2; }
die() {
  say "$*"
  exit 1
}

# version_of TOOL: prints nothing if its program does not run. CXX may have several words.
version_of() {
  local words option=--version
  read -ra words <<< "${program[$1]}"
  [[ $1 != gcc ]] || option=-dumpfullversion
  if [[ $("${words[@]}" "$option" 2> /dev/null) =~ [0-9]+(\.[0-9]+)+ ]]; then echo "${BASH_REMATCH[0]}"; fi
}

# lack_of TOOL: prints nothing if it is there.
lack_of() {
  local version need="needs ${title[$1]} ${minimum[$1]} or later"
  version=$(version_of "$1")
  if [[ -z $version ]]; then
    echo "$need, but finds none as ${program[$1]}"
  elif ! printf '%s\n' "${minimum[$1]}" "$version" | sort -CV; then
    echo "$need, but ${program[$1]} is version $version"
  elif [[ $1 == node ]] && ! command -v npm > /dev/null; then
    echo "needs npm, which comes with ${title[$1]} ${minimum[$1]}"
  fi
}

check() {
  local tool lack is_complete=yes
  for tool; do
    [[ -v minimum[$tool] ]] || { usage >&2; exit 2; }
    lack=$(lack_of "$tool")
    [[ -z $lack ]] || { say "gossamer $lack"; is_complete=no; }
  done
  [[ $is_complete == no ]] || return 0
  command -v micromamba > /dev/null || say "one way to get it begins with micromamba: $get_micromamba"
  die "this installs GCC, CMake, Node.js and Python from conda-forge into a folder of their own, and selects them in this shell:
  tools=\$($(realpath --relative-base=. "${BASH_SOURCE[0]}") --install) && export PATH=\$tools:\$PATH"
}

# create NAME ARGUMENT...: makes an environment in the folder.
create() {
  micromamba create --yes --quiet --root-prefix "$folder/downloads" --prefix "$folder/$1" --override-channels --channel conda-forge \
    "${@:2}" >&2 || die "micromamba could not install $1"
}

# GCC has an environment without other libraries, because its programs would load those instead of the system's.
install_gcc() {
  local platform=linux-$machine name compiler=$folder/gcc/bin/$machine-conda-linux-gnu
  [[ $machine != x86_64 ]] || platform=linux-64
  create gcc --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}"_$platform=${minimum[gcc]}" \
    {libgcc,libstdcxx,libsanitizer}"=${minimum[gcc]}" {binutils,ld}"_impl_$platform"
  for name in gcc-{ar,nm,ranlib} gcov; do ln -s "$compiler-$name" "$folder/bin/$name"; done
  # The option replaces conda-forge's old glibc by the system's headers and libraries.
  for name in cc gcc c++ g++; do
    printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"\n' "$compiler-$name" > "$folder/bin/$name"
    chmod +x "$folder/bin/$name"
  done
}

# Only these programs get into PATH, because the environment also has its own openssl and others.
install_tools() {
  create tools "cmake=${minimum[cmake]}" "nodejs=${minimum[node]}" "python=${minimum[python]}" pip
  rm -rf "$folder"/tools/lib/{cmake,pkgconfig}  # CMake would find the libraries beside itself.
  ln -s "$folder"/tools/bin/{cmake,cpack,ctest,node,npm,npx,python3} "$folder/bin/"
}

install() {
  local folder=/opt/gossamer-toolchain machine stamp versions=${minimum[*]}
  [[ $(id -u) -eq 0 ]] || folder=${XDG_DATA_HOME:-$HOME/.local/share}/gossamer/toolchain
  folder=$(realpath -m "${1:-$folder}")
  stamp=$folder/.gossamer-toolchain
  machine=$(uname -m)
  if [[ $(cat "$stamp" 2> /dev/null) != "$versions" ]]; then
    command -v micromamba > /dev/null || die "the installation needs micromamba: $get_micromamba"
    [[ -e $stamp || -z $(ls -A "$folder" 2> /dev/null) ]] || die "$folder has other files; name an empty or a new folder"
    say "installing into $folder"
    umask 022
    rm -rf "${folder:?}"/{bin,gcc,tools}
    mkdir -p "$folder/bin"
    : > "$stamp"
    install_gcc
    install_tools
    rm -rf "$folder/downloads"
    echo "$versions" > "$stamp"
  fi
  echo "$folder/bin"
}

case ${1:-}:$# in
  --check:[2-5]) check "${@:2}" ;;
  --install:[12]) install "${@:2}" ;;
  -h:1 | --help:1) usage ;;
  *) usage >&2; exit 2 ;;
esac
