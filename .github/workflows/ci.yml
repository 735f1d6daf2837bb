name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create network, mount and PID namespaces, listen on ::1 and run Chromium. LeakSanitizer needs ptrace,
      # and the init process reaps the children of nodes that a test has killed.
      options: >-
        --init --shm-size 1g
        --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined
        --sysctl net.ipv6.conf.all.disable_ipv6=0
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 2G
    steps:
      # Without git, the checkout would be an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      # clang-tidy selects its files from the history, and the compatibility tests build released commits.
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false

      # The suites of tests/node find this Node in PATH, behind the next one.
      - uses: actions/setup-node@v6
        with:
          node-version: 24

      # Some other tests need a newer Node than version 18 of Debian 12.
      - uses: actions/setup-node@v6
        with:
          node-version: 20

      - uses: actions/cache@v5
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ github.sha }}
          restore-keys: ccache-

      - name: Build and test
        run: .ci/run
