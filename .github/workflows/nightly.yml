name: Nightly

# CI selects its suites by the change and by their time. These runs have the others, and the controls on plain socket.io.
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        arguments: [--full, --tsan, --long node_matrix, --long node_controls, long_simulation_planted]
    uses: ./.github/workflows/ci.yml
    with:
      arguments: ${{ matrix.arguments }}
