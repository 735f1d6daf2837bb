name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of tests/run.sh
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ inputs.arguments }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    runs-on: ubuntu-26.04
    timeout-minutes: 260
    container:
      image: debian:12
      # The tests create network, mount and PID namespaces, listen on ::1 and run Chromium. LeakSanitizer needs ptrace,
      # ThreadSanitizer turns address randomisation off, which Docker's seccomp profile refuses, and the init process reaps the
      # children of nodes that a test has killed.
      options: >-
        --init --shm-size 1g
        --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined
        --security-opt seccomp=unconfined --sysctl net.ipv6.conf.all.disable_ipv6=0
    env:
      ARGUMENTS: ${{ inputs.arguments || '--ci' }}
      XDG_CACHE_HOME: /var/cache/tests
      CCACHE_MAXSIZE: 2G
      # By default, ccache knows a compiler by the time of its file, which each run installs anew.
      CCACHE_COMPILERCHECK: '%compiler% --version'
      # The second folder records what the linters have passed, and the commits that have passed.
      CACHED_FOLDERS: |
        /var/cache/tests/ccache
        /var/cache/tests/gossamer/tidy
    steps:
      # Without git, the checkout would be an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      # The history selects the linted files and the suites, and the compatibility tests build released commits.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false

      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      - name: Install GCC, CMake, Node.js and Python
        run: deploy/toolchain.sh --install >> "$GITHUB_PATH"

      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: ${{ env.CACHED_FOLDERS }}
          key: tests${{ env.ARGUMENTS }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: |
            tests${{ env.ARGUMENTS }}-
            tests--ci-

      # The run ends with its compilers before the job's own limit, so the next two steps also work after a timeout.
      - name: Build and test
        env:
          MINUTES: ${{ inputs.arguments && 240 || 90 }}
          GOSSAMER_TIDY: ${{ inputs.arguments == '--full' && 'all' || '' }}
        shell: bash
        run: |
          read -ra arguments <<< "$ARGUMENTS"
          timeout -k 30 "${MINUTES}m" .ci/run "${arguments[@]}"

      - uses: actions/cache/save@v6
        if: always() && steps.cache.outcome == 'success'
        with:
          path: ${{ env.CACHED_FOLDERS }}
          key: ${{ steps.cache.outputs.cache-primary-key }}

      # A run that passes may have the output of a flaky suite.
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: logs${{ env.ARGUMENTS }}-${{ github.run_attempt }}
          retention-days: 14
          path: |
            build/*/log.txt
            build/*/report-*.xml
            build/*/flaky
            build/*/tsan-reports
