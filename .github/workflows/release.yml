name: Release

# A tag makes a release: an executable for each system, Debian packages, the npm package, a bill of materials, checksums,
# and a container image. The steps are in scripts/release; `npm run release -- rehearse` runs them without GitHub.
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  NODE_VERSION: 26.15.1

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm run release -- check "$GITHUB_REF_NAME"
      - run: npm ci
      - run: npm run release -- test-git-install

  test:
    needs: check
    uses: ./.github/workflows/all-tests.yml

  linux:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm]
        libc: [glibc, musl]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - if: matrix.libc == 'glibc'
        run: npm ci && npm run release -- build && npm run release -- test-debian
      - if: matrix.libc == 'musl'
        run: npm run release -- alpine
      - uses: actions/upload-artifact@v6
        with:
          name: linux-${{ matrix.os }}-${{ matrix.libc }}
          path: packages/

  # A system that fails here uploads nothing, and the release notes say that its executable is missing.
  other:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm ci
      - run: npm run release -- build
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.os }}
          path: packages/

  publish:
    needs: [test, linux, other]
    if: ${{ !cancelled() && needs.test.result == 'success' && needs.linux.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ env.NODE_VERSION }}
      - uses: actions/download-artifact@v7
        with:
          path: built
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - run: npm run release -- gather built
      - run: npm run release -- test-image
      - run: npm run release -- publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
