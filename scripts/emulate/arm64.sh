#!/usr/bin/env bash
# Builds the executable for Linux on arm64 in qemu, and tests it there. Further arguments replace
# the list of tests. It needs Linux 6.7 or newer.
set -euo pipefail
# shellcheck source=scripts/emulate/common.sh
. "$(dirname "$0")/common.sh"
trap 'rm -rf "$work"' EXIT

tools=$cache/qemu
if [ ! -d "$tools" ]; then
  apt-get update --quiet
  (cd "$work" && apt-get download qemu-user-static libc6-arm64-cross)
  for package in "$work"/*.deb; do dpkg -x "$package" "$work/qemu"; done
  mv "$work/qemu" "$tools"
fi

bun=$(fetch "@oven/bun-linux-aarch64@$bun_version")
npm run build
node bin/nats.js server exec --install -- true
[ $# -gt 0 ] || set -- test/program/systems.test.ts test/commands/{counter/counter,kv/keys,object/files,publish/publish}.md

export QEMU_LD_PREFIX=$tools/usr/aarch64-linux-gnu QEMU_CPU=neoverse-n1 NATS_PROGRAM=$work/nats
export bun qemu=$tools/usr/bin/qemu-aarch64-static

# Only programs in this user namespace are passed to qemu, if they have the ELF header of arm64.
unshare --user --map-root-user --mount bash -s -- "$@" <<'END'
set -euo pipefail
header='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
printf %s ":arm64:M::$header:$mask:$qemu:F" >/proc/sys/fs/binfmt_misc/register

{
  echo 'Compiling for arm64. This takes about ten minutes.'
  "$bun/bin/bun" scripts/build/executable.mjs "$NATS_PROGRAM"
  node bin/nats.js server exec --jetstream -- node scripts/release/main-commands.mjs "$NATS_PROGRAM"
  npx vitest run --maxWorkers="$(nproc)" "$@"
} </dev/null
END
