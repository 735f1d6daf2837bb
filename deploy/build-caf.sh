#!/usr/bin/env bash
# Builds CAF 0.17.6 from its checksummed source, for a system that has no package of it, and prints its folder.
#
#   deploy/build-caf.sh [--prefix FOLDER] [--source FILE] [--tsan | --unpack]
#
#   --prefix FOLDER  where to install it (default: ~/.local/share/gossamer/caf, where gossamer's CMake files find it)
#   --source FILE    a copy of the release's .tar.gz, instead of a download
#   --tsan           with ThreadSanitizer, by default into ~/.cache/gossamer
#   --unpack         only unpacks the source, by default into ~/.cache/gossamer
#
# Needs CMake, Ninja or make, and g++ or CXX. It builds again only if the compiler or the recipe has changed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

version=0.17.6
checksum=e2bf5bd243f08bb7d8adde197cfe3e6d71314ed3378fe0692f8932f4c3b3928c
upstream=https://github.com/actor-framework/actor-framework/archive/$version.tar.gz
# Newer standard libraries no longer include these headers indirectly.
missing_includes=(libcaf_io/caf/io/network/receive_buffer.hpp:limits libcaf_core/caf/detail/{atom_val,ripemd_160}.hpp:cstdint)

usage() { sed -n '2,11s/^# \{0,1\}//p' "$here/build-caf.sh"; }
say() { echo "build-caf: $*" >&2; }
die() {
  say "$*"
  exit 1
}

name=caf
flags="-O2 -DNDEBUG"
prefix=
source=
while [[ $# -gt 0 ]]; do
  case $1 in
    --prefix) [[ -n ${2:-} ]] || die "--prefix needs a folder"; prefix=$(realpath -m "$2"); shift ;;
    --source) [[ -f ${2:-} ]] || die "--source needs a file, got '${2:-}'"; source=$(realpath "$2"); shift ;;
    --tsan) name=caf-tsan flags="-fsanitize=thread -fno-omit-frame-pointer -O1 -g1" ;;
    --unpack) name=caf-source ;;
    -h | --help) usage; exit 0 ;;
    *) usage >&2; die "unknown option $1" ;;
  esac
  shift
done

compiler=${CXX:-g++}
for tool in "$compiler" cmake; do
  command -v "$tool" > /dev/null || die "needs $tool"
done
options=(
  -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS="$flags" -DCMAKE_INSTALL_LIBDIR=lib
  -DCMAKE_POLICY_VERSION_MINIMUM=3.5  # CMake 4 refuses the version that CAF asks for.
  -DCAF_NO_{EXAMPLES,UNIT_TESTS,TOOLS,PYTHON,OPENCL,OPENSSL}"=yes"
)
recipe=$({ echo "$checksum ${missing_includes[*]} ${options[*]}"; "$compiler" --version; } | sha256sum | cut -c1-12)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/gossamer
if [[ $name != caf ]]; then
  prefix=${prefix:-$cache/$name-$version-$recipe}
else
  prefix=${prefix:-${XDG_DATA_HOME:-$HOME/.local/share}/gossamer/caf}
fi
stamp=$prefix/include/caf/.recipe
if [[ $name == caf-source ]]; then stamp=$prefix/.recipe; fi

mkdir -p "$cache"
exec 9> "$cache/$name.lock"
flock 9  # Another run may be building it.
if [[ $(cat "$stamp" 2> /dev/null) == "$recipe" ]]; then
  echo "$prefix"
  exit 0
fi
if ! mkdir -p "$prefix" || [[ ! -w $prefix ]]; then die "cannot write to $prefix"; fi
work=$cache/$name.build  # The path is always the same, so that ccache can reuse the files of an earlier attempt.
log=$cache/$name.log
rm -rf "$work"
mkdir -p "$work/source"
trap 'rm -rf "$work"' EXIT
cd "$work"

is_the_release() { [[ $(sha256sum < "$1") == "$checksum "* ]]; }

# download ADDRESS FILE: apt comes first, because it knows the machine's proxy.
download() {
  local PATH=$PATH:/usr/lib/apt
  rm -f "$2"
  if command -v apt-helper > /dev/null; then
    apt-helper -qq -o APT::Sandbox::User="$(id -un)" download-file "$1" "$2"
  elif command -v curl > /dev/null; then
    curl -fsSL --max-time 300 -o "$2" "$1"
  else
    wget -q --timeout=60 --tries=2 -O "$2" "$1"
  fi
}

if [[ -z $source ]]; then
  source=$work/caf.tar.gz
  # Debian's source package has the same file, and a machine may reach only its package mirror.
  mirror=$(apt-get indextargets --format "\$(REPO_URI)" 'Label: Debian' 2> /dev/null | sed -n 1p || true)
  for address in ${mirror:+"${mirror%/}/pool/main/a/actor-framework/actor-framework_$version.orig.tar.gz"} "$upstream"; do
    say "fetching $address"
    if download "$address" "$source" >&2 && is_the_release "$source"; then break; fi
  done
  [[ -s $source ]] || die "cannot download the source: fetch it elsewhere, and pass it with --source"
fi
is_the_release "$source" || die "the source is not CAF $version: its SHA-256 must be $checksum"
tar -xf "$source" -C source --strip-components=1 --no-same-owner
for one in "${missing_includes[@]}"; do
  sed -i "1i #include <${one#*:}>" "source/${one%:*}"
done
if [[ $name == caf-source ]]; then
  cp -R source/. "$prefix"
  echo "$recipe" > "$stamp"
  echo "$prefix"
  exit 0
fi

if command -v ninja > /dev/null; then options+=(-G Ninja); fi
if command -v ccache > /dev/null; then options+=(-DCMAKE_CXX_COMPILER_LAUNCHER=ccache); fi
job_count=$("$here/build-jobs.sh")
build() {
  cmake -S source -B build "${options[@]}" -DCMAKE_CXX_COMPILER="$compiler" -DCMAKE_INSTALL_PREFIX="$prefix" &&
    nice -n 10 cmake --build build -j "$job_count" &&
    cmake --install build
}
say "building (about five minutes on two cores)"
if ! build > "$log" 2>&1; then
  grep -m 10 -A 3 -E 'error:|Error' "$log" >&2 || tail -20 "$log" >&2
  die "the build failed, all of it is in $log"
fi
echo "$recipe" > "$stamp"
say "installed in $prefix"
echo "$prefix"
