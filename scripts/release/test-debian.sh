#!/bin/sh
# Checks the Debian package of packages/, and runs all tests with its executable. It installs the tools for this.
set -eu

sudo apt-get update
sudo apt-get install --yes --no-install-recommends debootstrap lintian
lintian --fail-on error packages/*.deb
# sudo would replace PATH, in which the right Node is.
sudo env "PATH=$PATH" "HOME=$HOME" npm run release -- test-package
