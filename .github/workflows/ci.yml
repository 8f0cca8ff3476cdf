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
  ci:
    runs-on: ubuntu-24.04
    # Debian packages Chromium without snap, and .ci/run installs it when it runs as root.
    container:
      image: node:20-bookworm
      # The deployment test creates namespaces and mounts, which needs privileges.
      options: --init --shm-size 2g --privileged
    timeout-minutes: 90
    env:
      # Every check runs nightly, for a release's tag, and on request.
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
