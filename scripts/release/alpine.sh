#!/bin/sh
# Builds and tries the executable for musl. Bun compiles machine code only for the system that it runs on.
set -eu

docker run --rm --env GITHUB_REPOSITORY --volume "$PWD:/nats" --workdir /nats "node:$(node --print process.versions.node)-alpine" sh -euc '
  apk add --no-cache git libstdc++
  git config --global --add safe.directory /nats
  npm ci
  npm run release -- build'
