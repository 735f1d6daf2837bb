#!/usr/bin/env bash
# build-release.sh COMMIT [conformance|gossamer|documents]: builds that program of an earlier commit, by default the conformance
# server, and prints its path, as the only line on stdout.
#
# The programs are built together, because they share most of their code. They are cached in
# ${XDG_CACHE_HOME:-~/.cache}/gossamer. Exits with 77 if the history lacks the commit, as in a shallow clone or a tarball.
set -euo pipefail

say() { echo "build-release: $*" >&2; }
name=${2:-conformance}
if [[ $# -lt 1 || $# -gt 2 || ! $name =~ ^(conformance|gossamer|documents)$ ]]; then
  say "usage: build-release.sh COMMIT [conformance|gossamer|documents]"
  exit 2
fi
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
if ! commit=$(git -C "$root" rev-parse --verify --quiet "$1^{commit}"); then
  say "the history has no commit $1"
  exit 77
fi

cache="${XDG_CACHE_HOME:-$HOME/.cache}/gossamer"
program="$cache/release-${commit:0:12}/$name"
mkdir -p "${program%/*}"
exec 9> "$cache/release.lock"
flock 9  # another run may be building it

# An upgrade of the system may have removed a library that the cached program needs.
if [[ ! -x $program || $(ldd "$program" 2>&1) == *"not found"* ]]; then
  work="$cache/release.build"  # always the same path, so that ccache can reuse the files of an earlier attempt
  rm -rf "$work"
  mkdir "$work"
  trap 'rm -rf "$work"' EXIT
  say "building $1, which takes several minutes"
  git -C "$root" archive "$commit" | tar -x -C "$work"
  # The preset has no tests, so the server of the entity suites is added by itself.
  documents=tests/cluster/documents
  echo "add_subdirectory($documents)" >> "$work/CMakeLists.txt"
  cmake -S "$work" --preset release -DCMAKE_BUILD_TYPE=Release -DGOSSAMER_BENCH=OFF >&2
  built=(examples/conformance/conformance gateway/gossamer)
  # That target exists only with SQLiteCpp.
  if [[ $name == documents || -d $work/build/release/$documents/CMakeFiles/documents.dir ]]; then
    built+=("$documents/documents")
  fi
  cmake --build "$work/build/release" --target "${built[@]##*/}" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-2}" >&2
  # The program's target also builds the addon that a Node application needs beside it.
  for file in gateway/gossamer-descriptors.node "${built[@]}"; do mv "$work/build/release/$file" "${program%/*}/"; done
fi
echo "$program"
