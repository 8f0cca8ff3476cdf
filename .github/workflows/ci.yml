name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # The README's commands, on the oldest and the newest supported Python. macos-15 is Apple silicon.
  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
        python: ["3.11", "3.15"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      PYTHON: python${{ matrix.python }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false

      - uses: actions/setup-python@v5
        with:
          python-version: ${{ matrix.python }}

      - name: Win a round
        shell: bash # sets pipefail
        run: printf '/new\n🍎🍌🍇🍓\n' | make play ARGS="--secret 🍎🍌🍇🍓" | grep 🏆

      - run: make test

  # The game does not run on Windows, but emq does. `make test-platforms` runs the same checks under Wine.
  emq-on-windows:
    runs-on: windows-2025
    timeout-minutes: 30
    defaults:
      run:
        shell: cmd
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"

      - run: python -m pip install "./packaging/emq[django,reload,testing]" freezegun pytest-django

      - run: python -m pytest --noconftest -p no:asyncio -c packaging/emq/pyproject.toml --rootdir . tests/platforms/windows/checks.py

  ci:
    runs-on: ubuntu-24.04
    # Debian packages Chromium without snap, and .ci/run installs it when it runs as root.
    container:
      image: node:20-bookworm
      # The deployment test creates namespaces and mounts, which needs privileges.
      options: --init --shm-size 2g --privileged
    timeout-minutes: 150
    env:
      # The full level runs nightly, for a release's tag, and on request.
      LEVEL: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag') && 'full' || '' }}
    steps:
      - name: Install Python and the servers
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -qq -y python3-venv postgresql redis-server

      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests take the previous release from the history
          persist-credentials: false

      - name: Run the checks
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          bash .ci/run ${LEVEL:+"$LEVEL"}
