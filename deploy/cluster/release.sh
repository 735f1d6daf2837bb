#!/usr/bin/env bash
# Copies the files of --install and install= to the hosts. agent_release.sh is the other side. lib.sh includes this file.
# A release has two parts: `gossamer` is the relocatable archive, and `app` is a program of one's own.
# shellcheck disable=SC2154  # lib.sh sets the variables

archive=() app=()  # These are the files for each host.
declare -A sum_of=()

add_file() {
  local recorded
  [[ -f $2 && -r $2 ]] || die "$2: cannot be read"
  if [[ -z ${sum_of[$2]:-} ]]; then
    sum_of[$2]=$(sha256sum < "$2" | cut -d' ' -f1)
    if [[ -f $2.sha256 ]]; then
      recorded=$(content_of "$2.sha256") || exit 1
      recorded=$(LC_ALL=C grep -oiE '[0-9a-f]{64}' <<< "$recorded" | head -n 1) || die "$2.sha256: has no sum"
      [[ ${recorded,,} == "${sum_of[$2]}" ]] || die "$2: is damaged, because its sum is not the one in $2.sha256"
    fi
  fi
  case $(od -An -tx1 -N4 "$2") in
    ' 1f 8b'*) archive[$1]=$2 ;;
    ' 7f 45 4c 46' | ' 23 21'*)
      ! grep -qaF 'all nodes were replaced' "$2" || die "$2: is gossamer without its libraries: install the archive of deploy/package.sh --tarball"
      app[$1]=$2 ;;
    *) die "$2: is neither a program nor the archive of deploy/package.sh --tarball" ;;
  esac
}

read_install_files() {
  local i file
  for i in "${!host[@]}"; do
    archive[i]='' app[i]=''
    for file in "${install_files[@]}"; do add_file "$i" "$file"; done
    [[ -z ${program[i]} ]] || app[i]=''
    [[ -z ${install[i]} ]] || add_file "$i" "${install[i]/#\~\//$HOME/}"
  done
}

begin_copy() {
  local -n files=$column
  local file=${files[$1]}
  begin_call "$1" receive "$part" "${sum_of[$file]}" "$file"
}

# copy_files HOST-NUMBER...: gives these hosts the parts that they lack. Nothing runs them yet.
copy_files() {
  local i file column part targets
  for column in archive app; do
    part=${column/archive/gossamer} targets=()
    for i; do
      if [[ $column == archive ]]; then file=${archive[i]}; else file=${app[i]}; fi
      [[ -z $file || ${sum_of[$file]} == "$(field "$i" facts "$part")" ]] || targets+=("$i")
    done
    call_each begin_copy "${targets[@]}"
    require receive "cannot take the release" "${targets[@]}"
  done
}

# Prints `no` if a node has migrated the store with one of the files, on any host and in any call of a script.
may_restore() {
  local i file migrations
  migrations=$(for i in "${!host[@]}"; do field "$i" survey migrated; done)
  for file in "${!sum_of[@]}"; do
    if [[ $migrations == *"${sum_of[$file]}"* ]]; then echo no && return; fi
  done
  echo yes
}
