#!/usr/bin/env bash
# Builds the executable for Windows in Wine, and tests it there. Further arguments replace the list
# of tests.
set -euo pipefail
# shellcheck source=scripts/emulate/common.sh
. "$(dirname "$0")/common.sh"

# Bun needs Wine 10, which Debian has since trixie.
root=$cache/trixie
if [ ! -e "$root/usr/lib/wine/wineserver" ]; then
  install debootstrap debootstrap
  rm -rf "$root"
  debootstrap --variant=minbase trixie "$root" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"}
  chroot "$root" apt-get install --yes --quiet --no-install-recommends wine wine64
  echo '127.0.0.1 localhost' >"$root/etc/hosts"
fi

# Files have the same paths inside, which Wine shows as the drive Z:.
bun=$(fetch "@oven/bun-windows-x64@$bun_version")
for folder in /proc /dev /tmp "$project" "$bun"; do
  mkdir -p "$root$folder"
  mount --rbind "$folder" "$root$folder"
done

mkdir "$work/bin"
cat >"$work/bin/wine" <<END
#!/bin/sh
export WINEPREFIX='$work/prefix' WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
exec /usr/sbin/chroot '$root' /usr/bin/env -C "\$PWD" "\${WINE_PROGRAM:-/usr/bin/wine}" "\$@"
END
chmod +x "$work/bin/wine"
export PATH=$work/bin:$PATH WINEPREFIX=$work/prefix LANG=C.UTF-8
wineserver() { WINE_PROGRAM=/usr/lib/wine/wineserver wine "$@"; }
trap 'wineserver -k; wineserver -w; rm -rf "$work"' EXIT

wine wineboot -i
wineserver -w
wineserver -p
wine wineboot
ln -s "$work" "$WINEPREFIX/dosdevices/w:"
wine "$bun/bin/bun.exe" scripts/emulate/define-drives.cjs

# Wine has no junctions, which the build needs for its last step. The bundles are the same on all systems.
npm run build
mkdir "$work/repo"
cp -R src scripts node_modules package.json tsconfig.json "$work/repo"
cp -R "$(dirname "$(realpath dist/commands)")" "$work/repo/dist"
(cd "$work/repo" && wine "$bun/bin/bun.exe" scripts/build/executable.mjs 'W:\nats.exe' </dev/null 2>&1 | cat)

# The tests and their servers run on Linux. Wine replaces USERPROFILE, so contexts need another variable.
cat >"$work/nats" <<END
#!/bin/sh
export XDG_CONFIG_HOME="\${XDG_CONFIG_HOME:-Z:\$HOME/.config}"
exec '$work/bin/wine' 'W:\\nats.exe' "\$@"
END
chmod +x "$work/nats"
node bin/nats.js server exec --jetstream --install -- node scripts/release/main-commands.mjs "$work/nats"

# The other sessions print paths, or start programs of Unix.
[ $# -gt 0 ] || set -- test/program/windows.test.ts test/commands/{consumer/manage,counter/counter,kv/keys,stream/state}.md
NATS_PROGRAM=$work/nats npx vitest run "$@"
