# What the scripts for emulators share. They run on Debian or Ubuntu (x64), as root.
# shellcheck shell=bash

project=$(cd "$(dirname "$0")/../.." && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/nats/emulate
cd "$project" || exit
mkdir -p "$cache"

[ "$(id -u)" = 0 ] || { echo "error: this needs root, to install packages and to mount" >&2; exit 1; }

# Mounts stay in a namespace of this script.
if [ -z "${NATS_EMULATING:-}" ]; then
  NATS_EMULATING=1 exec unshare --mount bash "$0" "$@"
fi

work=$(mktemp -d)

# install PROGRAM PACKAGE...
install() {
  command -v "$1" >/dev/null && return
  apt-get update --quiet
  apt-get install --yes --quiet --no-install-recommends "${@:2}"
}

# fetch PACKAGE@VERSION: prints the folder of a package from the npm registry.
fetch() {
  local folder=$cache/${1//\//-}
  if [ ! -d "$folder" ]; then
    tar -xzf "$work/$(npm pack --silent --pack-destination "$work" "$1")" -C "$work"
    mv "$work/package" "$folder"
  fi
  echo "$folder"
}

bun_version=$(node -p 'require("./scripts/build/bun.json").version')
