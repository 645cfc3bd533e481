#!/bin/sh
# Builds the container image from packages/ for this machine, and tries it.
set -eu

docker buildx build --load --tag nats-release-test --file Dockerfile packages/
docker run --rm nats-release-test sh -c 'nats --version && jq --version && test "$(id -u)" != 0'
