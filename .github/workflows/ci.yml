name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  NODE_VERSION: 26.15.1

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    # The tests have not run on macOS and Windows yet, so failures there do not fail CI.
    continue-on-error: ${{ !startsWith(matrix.os, 'ubuntu') }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, run: .ci/run }
          - { os: macos-15, run: npm ci && npm test }
          # vitest.config.ts selects the tests for Windows.
          - { os: windows-2025, run: npm ci && npm test }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      # The nats-servers that the tests run, and Bun.
      - uses: actions/cache@v5
        with:
          path: ~/.cache/nats
          key: servers-${{ runner.os }}-${{ hashFiles('test/support/servers/obtain.ts') }}
      - run: ${{ matrix.run }}
        shell: bash

  # Installs the executable as the README says, and runs the sessions with it.
  executable:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm ci && npm run install:executable -- --dir "$RUNNER_TEMP/bin"
      - run: NATS_PROGRAM="$RUNNER_TEMP/bin/nats" npm run test:all -- .md

  # The series that the other jobs do not use. 2.12.4 is the last release with API level 2.
  servers:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        server: ["2.11.17", "2.12.4", "2.12.15", "2.14.5"]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm ci
      - run: |
          NATS_SERVER_BIN=$(node bin/nats.js server install --version ${{ matrix.server }} --json | jq -er .path)
          export NATS_SERVER_BIN
          npm run test:all -- test/commands/shared/main-commands. test/commands/auth/
        shell: bash

  # The other jobs use a fixed release. A new one may fail here without blocking a change.
  latest-server:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm ci
      - run: |
          NATS_SERVER_BIN=$(node bin/nats.js server install --json | jq -er .path)
          export NATS_SERVER_BIN
          npm test
        shell: bash

  # Known vulnerabilities in the bundled packages.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm audit --omit=dev
