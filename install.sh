#!/bin/sh
# Installs the executable of a release of nats, without root. `sh install.sh --help` lists the settings.
set -eu

# A release fills in the address of its repository.
default_releases=
releases=${NATS_RELEASES:-$default_releases}

usage() {
  cat <<'END'
Usage: [VARIABLE=VALUE ...] sh install.sh

Installs the executable of a release of nats. It takes no arguments, only these variables:

  NATS_VERSION      the version, for example 0.17.0 (default: latest)
  NATS_SHA256       the expected checksum of the archive (default: the one in the release)
  NATS_INSTALL_DIR  the folder (default: one in PATH, usually ~/.local/bin)
  NATS_RELEASES     the address of the releases or a mirror (default: where this script was released)
END
}

fail() {
  # The address of a mirror may have a password.
  echo "install.sh: $*" | sed 's|://.*@|://***@|' >&2
  exit 1
}

# Prints the end of the name of the archive for this machine.
find_system() {
  case $(uname -s) in
    Linux) system=linux ;;
    Darwin) system=darwin ;;
    MINGW* | MSYS*) system=windows ;;
    *) fail "there is no executable for $(uname -s); the npm package runs on every system with Node" ;;
  esac
  case $(uname -m) in
    x86_64 | amd64) architecture=amd64 ;;
    aarch64 | arm64) architecture=arm64 ;;
    *) fail "there is no executable for $(uname -m); the npm package runs on every system with Node" ;;
  esac
  if [ $system = linux ] && ldd --version 2>&1 | grep -q musl; then architecture=$architecture-musl; fi
  echo "$system-$architecture"
}

# download URL FILE
# It refuses a redirect from https:// to http://, after which anybody on the network could send the program.
download() {
  case $1 in
    [Hh][Tt][Tt][Pp][Ss]:*) redirects='=https' ;;
    *) redirects='=http,https' ;;
  esac
  if command -v curl >/dev/null; then
    curl --fail --silent --show-error --location --proto-redir "$redirects" --retry 3 \
      --connect-timeout 30 --speed-time 60 --output "$2" "$1"
  elif command -v wget >/dev/null; then
    # wget has no such option, but -S prints the headers of each response.
    headers=$(wget -q -S -T 60 -O "$2" "$1" 2>&1) &&
      if [ "$redirects" = '=https' ] && echo "$headers" | grep -Eiq '^ *location: *(http|ftp):'; then
        fail "cannot download $1: it redirects from https:// to http://"
      fi
  else
    fail 'curl or wget is needed'
  fi || fail "cannot download $1"
}

checksum() {
  if command -v sha256sum >/dev/null; then sha256sum "$1"; else shasum -a 256 "$1"; fi | cut -d ' ' -f 1
}

# Prints the first folder of PATH that people use for their own programs and can write to.
find_folder() {
  for folder in "$HOME/.local/bin" "$HOME/bin" /usr/local/bin /opt/homebrew/bin; do
    case :$PATH: in
      *":$folder:"*) if mkdir -p "$folder" 2>/dev/null && [ -w "$folder" ]; then echo "$folder" && return; fi ;;
    esac
  done
  echo "$HOME/.local/bin"
}

check_arguments() {
  for argument in "$@"; do
    case $argument in
      -h | --help) ;;
      *)
        printf 'install.sh: unknown argument: %s\n\n' "$argument" >&2
        usage >&2
        exit 2
        ;;
    esac
  done
  if [ $# -gt 0 ]; then
    usage
    exit 0
  fi
}

# Also true for a link whose target is missing.
exists() {
  [ -e "$1" ] || [ -L "$1" ]
}

# is_replaceable OLD NEW: whether OLD is this program, in any version. The Go client has the same name and prints its
# version in the same way, so this searches for the name of a variable that only this program has.
is_replaceable() {
  [ ! -L "$1" ] && { cmp -s "$1" "$2" || grep -qs NATS_SHELL_CONTEXT "$1"; }
}

# Prints the first of PATH.old, PATH.old.2, ... that does not exist.
find_backup_name() {
  name=$1.old
  number=1
  while exists "$name"; do
    number=$((number + 1))
    name=$1.old.$number
  done
  echo "$name"
}

# place FILE PATH: moves the executable to its path. Another program with this name is kept.
place() {
  [ ! -d "$2" ] || fail "$2 is a folder; choose another place with NATS_INSTALL_DIR"
  # Copying between file systems can fail half-way, renaming cannot.
  draft=$2.new.$$
  { mkdir -p "$folder" && mv "$1" "$draft"; } || fail "cannot write to $folder; choose another folder with NATS_INSTALL_DIR"

  if ! exists "$2"; then
    mv "$draft" "$2"
    echo "Installed nats $version as $2. To undo this: rm '$2'"
  elif is_replaceable "$2" "$draft"; then
    mv -f "$draft" "$2"
    echo "Installed nats $version as $2, in place of the earlier installation."
  else
    backup=$(find_backup_name "$2")
    mv "$2" "$backup"
    mv "$draft" "$2"
    echo "Installed nats $version as $2. To undo this: mv '$backup' '$2'"
    echo "The program that had this name is now $backup. To use both: mv -i '$backup' '$folder/nats-go${program#nats}'"
  fi
}

# explain_failed_start EXIT_CODE
explain_failed_start() {
  case $1 in
    126) echo "programs cannot run in ${temporary%/*}, which may be mounted with noexec; set TMPDIR to another folder" ;;
    132) echo 'this processor lacks instructions that the executable needs. In a virtual machine, choose the processor type "host", or use the npm package' ;;
    *) echo 'the executable does not run on this machine. On Alpine it needs libstdc++: apk add libstdc++' ;;
  esac
}

# Everything is in a function, so that nothing runs if the download of this script breaks off.
main() {
  check_arguments "$@"
  [ -n "$releases" ] || fail 'this copy of the script has no address to download from.
Set NATS_RELEASES, for example to https://github.com/OWNER/NAME/releases.
To install from a clone, run: npm ci && npm run install:executable'

  target=$(find_system)
  temporary=$(mktemp -d)
  draft=$temporary/draft
  trap 'rm -rf "$temporary" "$draft"' EXIT
  trap 'exit 1' HUP INT TERM

  case ${NATS_VERSION:-latest} in
    latest) from=$releases/latest/download ;;
    *) from=$releases/download/v${NATS_VERSION#v} ;;
  esac
  download "$from/SHA256SUMS" "$temporary/SHA256SUMS"
  line=$(grep "  nats-[^ ]*-$target\.tar\.gz\$" "$temporary/SHA256SUMS") || fail "$from has no executable for $target"
  archive=${line#*  }
  name=${archive%.tar.gz}
  version=${name#nats-}
  version=${version%"-$target"}
  # The newest release may have changed since.
  download "$releases/download/v$version/$archive" "$temporary/$archive"
  actual=$(checksum "$temporary/$archive")
  expected=${NATS_SHA256:-${line%% *}}
  [ "$actual" = "$expected" ] || fail "$archive is damaged: its SHA-256 checksum is $actual instead of $expected"

  program=nats
  case $target in windows-*) program=nats.exe ;; esac
  tar -xzf "$temporary/$archive" -C "$temporary"
  "$temporary/$name/$program" --version >/dev/null || fail "$(explain_failed_start $?)"

  folder=${NATS_INSTALL_DIR:-$(find_folder)}
  path=$folder/$program
  place "$temporary/$name/$program" "$path"

  case :$PATH: in
    *":$folder:"*) ;;
    *) echo "Add the folder to your PATH: export PATH=\"$folder:\$PATH\"" ;;
  esac
  found=$(command -v nats || true)
  if [ -n "$found" ] && [ "$found" != "$path" ] && [ "$found" != "${path%.exe}" ]; then
    echo "Another nats comes first in PATH: $found"
  fi
}

main "$@"
