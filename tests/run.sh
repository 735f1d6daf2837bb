#!/usr/bin/env bash
# Installs what is missing, builds and runs the tests. The last line is "N passed, N failed, N skipped".
#
#   tests/run.sh                  one build; every feature once, with real clients
#   tests/run.sh NAME [FILTER]    one suite, or its cases with FILTER in their names
#   tests/run.sh --list           the names of the suites
#   tests/run.sh --quick          only the unit tests of pure code
#   tests/run.sh --full           with ASan and UBSan, plus the slow cases, linters, simulations, consumer and
#                                 compatibility builds, and the corpora of the fuzz targets
#   tests/run.sh --ci [MINUTES]   the linters and the default tier of --full, and then the suites that the changes select,
#                                 as far as the whole run stays within MINUTES (default: 45). It names the others
#   tests/run.sh --fuzz SECONDS   only the fuzz targets, each for that long
#   tests/run.sh --tsan [NAME [FILTER]]
#                                 only ThreadSanitizer, against a CAF built with it (once, by tests/tsan/build-caf.sh)
#   tests/run.sh --deploy         Terraform, the image, the chart and the alerts, against local fakes. Needs root
#   tests/run.sh --long [PART]    the parts in tests/long/README.md, or one of them. Needs root
#
# PRESET=asan runs the first four with sanitizers. Exit code 0 if nothing failed. Build logs are in build/<preset>/log.txt.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,18s/^# \{0,1\}//p' tests/run.sh; }
say() { printf 'run.sh [%4ds] %s\n' "$SECONDS" "$*" >&2; }
refuse() {
  echo "run.sh: $*" >&2
  exit 2
}
fail() {
  trap - EXIT
  ((${#reports[@]} == 0)) || summary "${reports[@]}" | sed '$d' || true
  say "$*"
  echo "0 passed, 1 failed, 0 skipped"
  exit 1
}

# end_children PID: sends SIGTERM to all descendants. Each is paused first, so that it starts no further process meanwhile.
end_children() {
  local child
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child" || continue
    end_children "$child"
    kill -TERM "$child"
    kill -CONT "$child"
  done
}
# A trap for SIGTERM would wait for the running build or suite, whereas this one runs at once.
trap 'end_children $$ 2> /dev/null || true' EXIT

mode=${1---default}
arguments_max=1
case $mode in
  --default | --list | --quick | --full | --deploy) ;;
  --long) arguments_max=2 ;;
  --tsan) arguments_max=3 ;;
  --ci)
    ci_minutes=${2-45}
    [[ $ci_minutes =~ ^(0|[1-9][0-9]{0,3})$ ]] || refuse "--ci takes a number of minutes, got '$ci_minutes'"
    arguments_max=2
    ;;
  --fuzz)
    [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || refuse "--fuzz needs a number of seconds, got '${2:-}'"
    export GOSSAMER_FUZZ_SECONDS=$2
    arguments_max=2
    ;;
  -h | --help) usage; exit 0 ;;
  -*) usage >&2; refuse "unknown option $mode" ;;
  *) arguments_max=2 ;;
esac
[[ $# -le $arguments_max ]] || refuse "too many arguments: ${*:arguments_max+1}"
preset=${PRESET:-dev}
[[ $preset == dev || $preset == asan ]] || refuse "PRESET is dev or asan, got '$preset'"
[[ ${FIRST_SEED:-1} =~ ^[1-9][0-9]{0,8}$ ]] || refuse "FIRST_SEED is a positive number, got '$FIRST_SEED'"

cores=$(nproc)
jobs=$(deploy/build-jobs.sh)
slots=$((2 * cores))  # see tests/runner/suites.cmake
reports=()
phases=()
phase_name=installing
phase_began=0
around_tests=()  # a command that runs ctest
commit=  # HEAD at the start, if the work tree is clean
[[ -n $(git status --porcelain 2>&1) ]] || commit=$(git rev-parse HEAD)
unset TEST_FILTER CONTROL
export UBSAN_OPTIONS=print_stacktrace=1

# phase NAME: notes the time of the last phase, and begins the next.
phase() {
  [[ $1 != "$phase_name" ]] || return 0
  phases+=("$((SECONDS - phase_began))" "$phase_name")
  phase_name=$1
  phase_began=$SECONDS
  say "$1"
}

summary() { python3 -B tests/runner/summary.py "$@"; }
plan() { python3 -B tests/runner/plan.py "$1" "build/$preset" "${@:2}" "${reports[@]}"; }
pattern_of() { (IFS='|' && echo "^($*)\$"); }

# Installs the Node and Python packages of each folder, again only if their list or the version of Python has changed.
install_packages() {
  local folder into stamp
  stamp=.python/.installed-$(python3 -c 'import sys; print(sys.implementation.cache_tag)')
  for folder in deploy/client tests/clients tests/node tests/redis tests/browser tests/tidy; do
    into=$folder/node_modules
    if ! cmp -s "$folder/package-lock.json" "$into/.installed"; then
      say "npm ci in $folder"
      (cd "$folder" && npm ci --loglevel=error --no-audit --no-fund > /dev/null) || fail "npm ci failed in $folder"
      cp "$folder/package-lock.json" "$into/.installed"
    fi
    if [[ -e $folder/requirements.txt ]] && ! cmp -s "$folder/requirements.txt" "$into/$stamp"; then
      say "pip install in $folder"
      rm -rf "$into/.python"
      python3 -m pip install -q --disable-pip-version-check --no-deps --root-user-action=ignore --target "$into/.python" \
        -r "$folder/requirements.txt" || fail "pip install failed in $folder"
      cp "$folder/requirements.txt" "$into/$stamp"
    fi
  done
}

build_failed() {
  grep -m 8 -nE -A 6 'error:|Error' "build/$preset/log.txt" || tail -40 "build/$preset/log.txt"
  fail "the build failed, all of it is in build/$preset/log.txt"
}

# configure PRESET [cmake options]: chooses the folder of the following `build` and `run`.
configure() {
  preset=$1
  phase "building $preset"
  mkdir -p "build/$preset"
  cmake --preset "$@" > "build/$preset/log.txt" 2>&1 || build_failed
}

# build TARGET...: prints progress and errors only.
build() {
  deploy/watch-build.sh "build/$preset/log.txt" "build/$preset" "$@" || build_failed
}

# suites [ctest options]: their names.
suites() { ctest --test-dir "build/$preset" -N "$@" | sed -n 's/^ *Test *#[0-9]*: //p' | sort; }

# run WHAT [ctest options]: the report has the suites' whole output, which names their skips and failures.
run() {
  phase "testing $1"
  shift
  local report=$PWD/build/$preset/report-${#reports[@]}.xml
  reports+=("$report")
  rm -f "$report"
  "${around_tests[@]}" ctest --test-dir "build/$preset" --output-on-failure --no-label-summary --output-junit "$report" \
    --test-output-size-passed 100000000 --test-output-size-failed 100000000 "$@" 2>&1 |
    grep --line-buffered -avE '^(Internal ctest|Test project| +Start )' || true
}

# Runs the failed suites once more, one at a time. Those with these labels use no sockets, so they do not fail by chance.
repeat_failed() {
  local names
  rm -rf "build/$preset/flaky"
  mapfile -t names < <(summary --repeatable "${reports[@]}" | grep -xFf <(suites -LE '^(unit|actor|slow|tidy|corpus)$'))
  # Many failures have a common cause.
  ((${#names[@]} >= 1 && ${#names[@]} <= 5)) || return 0
  run "failed suites alone" -R "$(pattern_of "${names[@]}")" -j 1
}

configure_sanitized() {
  configure asan -DGOSSAMER_BENCH=ON  # only to check that the benchmarks compile
  rm -f build/asan/report-*.xml
}

# run_batch WHAT NAME...: the tier full runs after the others, so that no compiler takes the CPU from a server under test.
run_batch() {
  local names=("${@:2}") tiers selection
  phase "building $1"
  build "${names[@]/#/suite_}"
  for tiers in 'default|extended' full; do
    selection=(-R "$(pattern_of "${names[@]}")" -L "^($tiers)\$")
    [[ -z $(suites "${selection[@]}") ]] || run "$1" "${selection[@]}" -j "$slots"
  done
}

ci() {
  local names batch
  configure_sanitized
  run "the linters" -L '^tidy$' -E selftest -j "$slots"
  if ! summary "${reports[@]}" > /dev/null; then
    say "a linter has failed, so nothing else is built or tested"
    return
  fi
  mapfile -t names < <(suites -L '^default$' -LE '^tidy$')
  run_batch "the default tier" "${names[@]}"
  # Each batch ends up in a report, and the time runs out even if one does not.
  while true; do
    batch=$(plan next --seconds $((60 * ci_minutes - SECONDS)) --jobs "$jobs") || fail "cannot select the suites"
    [[ -n $batch ]] || break
    read -ra names <<< "$batch"
    run_batch "${#names[@]} selected suites" "${names[@]}"
  done
  # A run that is this late has had a suite that hangs.
  ((SECONDS > 60 * (ci_minutes + 10))) || repeat_failed
  plan left
}

# long_part NAME: in a clean work tree, a suite that has passed for this commit and first seed does not run again.
long_part() {
  local name results=
  if [[ -n $commit && $commit == "$(git rev-parse HEAD)" && -z $(git status --porcelain) ]]; then
    results=build/long/$commit-${FIRST_SEED:-1}
    mkdir -p "$results"
  fi
  configure asan
  build "tests_long_$1"
  for name in $(suites -L "^long_$1\$"); do
    if [[ -n $results && $(summary "$results/$name.xml" | tail -1) == "1 passed, 0 failed"* ]]; then
      say "$name has passed before; remove $results to run it again"
      reports+=("$results/$name.xml")
    else
      run "$1" -R "^$name\$"
      [[ -z $results || ! -e ${reports[-1]} ]] || cp "${reports[-1]}" "$results/$name.xml"
    fi
  done
}

# long [PART]
long() {
  local part parts
  configure asan
  mapfile -t parts < <(ctest --test-dir build/asan --print-labels | sed -n 's/^ *long_//p')
  parts+=(fuzz threads)
  [[ $# -eq 0 || ($1 != *' '* && " ${parts[*]} " == *" $1 "*) ]] || refuse "there is no part '$1'; the parts are: ${parts[*]}"
  for part in "${@:-${parts[@]}}"; do
    case $part in
      fuzz) GOSSAMER_FUZZ_SECONDS=90 fuzz ;;
      threads) tsan ;;
      *) long_part "$part" ;;
    esac
  done
}

fuzz() {
  configure fuzz
  build fuzz_targets
  run "the fuzz targets" -L fuzz -j "$cores"
}

build_suite() {
  grep -qxF -- "$1" <<< "$(suites)" || refuse "there is no suite '$1'; tests/run.sh --list names them"
  build "suite_$1"
}

# tsan [NAME [FILTER]]: tests/runner/suites.cmake has the sanitizer's options, and collects its reports.
tsan() {
  local caf around_tests=() selection=(-L threads)
  caf=$(tests/tsan/build-caf.sh) || fail "cannot build CAF with ThreadSanitizer"
  configure tsan -U 'CAF_*' -DCAF_ROOT="$caf"  # -U forgets the results for an older CAF_ROOT
  if [[ $# -eq 0 ]]; then
    build tests_threads
  else
    build_suite "$1"
    selection=(-R "^$1\$")
  fi
  tests/tsan/check-links.sh build/tsan "$caf" || fail "a program is linked against another CAF, or against jemalloc"
  # With many bits of address randomisation (newer kernels) the addresses that ThreadSanitizer needs may be in use.
  if setarch "$(uname -m)" -R true 2> /dev/null; then around_tests=(setarch "$(uname -m)" -R); fi
  TEST_FILTER=${2:-} run "with ThreadSanitizer" "${selection[@]}" -j "$cores"
}

deploy/install-deps.sh --tests >&2
install_packages
case $mode in
  --default)
    configure "$preset"
    build tests_default
    run "the default tier" -L default -j "$slots"
    ;;
  --list)
    configure "$preset"
    suites
    exit 0
    ;;
  --quick)
    configure "$preset"
    mapfile -t names < <(suites -L unit)
    build "${names[@]/#/suite_}"
    run "pure code" -L unit -j "$slots"
    ;;
  --ci) ci ;;
  --full)
    configure_sanitized
    build all
    # One after the other, so that no compiler takes the CPU from a server under test.
    run "the default and extended tiers" -L 'default|extended' -j "$slots"
    run "the full tier" -L full -j "$slots"
    repeat_failed
    ;;
  --fuzz) fuzz ;;
  --tsan) tsan "${@:2}" ;;
  --deploy)
    [[ $(id -u) -eq 0 ]] || refuse "--deploy needs root, for its containers and network namespaces"
    configure dev
    build tests_deploy
    GOSSAMER_PACKAGE=${GOSSAMER_PACKAGE:-$(deploy/package.sh)} || fail "cannot build the package"
    export GOSSAMER_PACKAGE
    run deployments -L deploy -j "$cores"
    ;;
  --long) long "${@:2}" ;;
  *)
    configure "$preset"
    build_suite "$mode"
    TEST_FILTER=${2:-} run "$mode" -R "^$mode\$"
    ;;
esac
trap - EXIT  # A child may be the caller's `tee`, which has yet to print the summary.
phase "done"
echo "phases:"
printf '%6d s  %s\n' "${phases[@]}"
echo "slowest suites:"
summary --slowest "${reports[@]}"
summary "${reports[@]}"
[[ $mode != --ci && $mode != --full ]] || plan passed --commit "$commit"
