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

# has_migrated SUM: returns 0 if a node has migrated the store with that file, on any host and in any call of a script.
has_migrated() {
  local i
  [[ $(for i in "${!host[@]}"; do field "$i" survey migrated; done) == *"$1"* ]]
}

# Prints `no` if one of this call's files has migrated the store.
may_restore() {
  local file
  for file in "${!sum_of[@]}"; do
    if has_migrated "${sum_of[$file]}"; then echo no && return; fi
  done
  echo yes
}

# Prints the numbers of the hosts that run a release of the latest --install, also if another call has brought it to them.
hosts_of_last_install() {
  local i
  for i in "${!host[@]}"; do
    field "$i" survey release | awk -v host="$i" '{ sums = sums $2; if ($3 "" > time) time = $3 "" } END { print time "-", "-" sums, host }'
  done | LC_ALL=C sort -k 1,1r -k 3,3n | awk 'NR == 1 { last = $1 } $1 == last { is_last[$2] } $2 in is_last { print $3 }' | sort -n
}

# prepare_previous HOST-NUMBER...: works like copy_files, with the release that each host had before.
begin_taking_previous() { begin_call "$1" take_previous; }
prepare_previous() {
  local i sum
  call_each begin_taking_previous "$@"
  require take_previous "cannot go back" "$@"
  for i; do
    for sum in $(field "$i" take_previous dropped); do
      ! has_migrated "$sum" || fail "the release of ${host[i]} has migrated the store, so it must stay: install a mended one"
    done
  done
}

# release_text HOST-NUMBER: describes what a host runs, by the last survey.
release_text() {
  local part sum time name text=''
  while read -r part sum time name; do
    text+=" and the ${part/gossamer/archive} $name (SHA-256 ${sum:0:12})"
  done < <(field "$1" survey release)
  [[ $text == *' and the archive '* ]] || text=" and its own gossamer$text"
  echo "runs${text# and}"
}

# Returns 1, and names the remedy, if hosts with the same architecture run different archives.
check_archives() {
  local i machine sum time name newest_machine='' newest_sum newest_name code=0
  while read -r machine time i sum name; do
    [[ $machine == "$newest_machine" ]] || newest_machine=$machine newest_sum=$sum newest_name=$name
    [[ $sum != "$newest_sum" ]] || continue
    say "${host[i]} has missed the latest archive, whose SHA-256 begins with ${newest_sum:0:12}." \
      "Unless you have undone that one with --back, run roll.sh${inventory:+ --inventory $inventory} --install $newest_name" >&2
    code=1
  done < <(for i in "${!host[@]}"; do
    field "$i" survey release | while read -r part sum time name; do
      [[ $part != gossamer ]] || echo "$(field "$i" survey machine) $time $i $sum $name"
    done
  done | LC_ALL=C sort -k 1,1 -k 2,2r)
  return "$code"
}
