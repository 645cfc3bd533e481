import {existsSync, mkdirSync, symlinkSync, writeFileSync} from 'node:fs'
import {delimiter, dirname, join, resolve} from 'node:path'
import {quote} from '../run/terminal.ts'

const toList = (text: string) => text.trim().split(/\s+/)

/** Every system has these. */
const BASE_PROGRAMS = toList(`
  awk base64 basename bash cat chmod cmp cp cut date dd diff dirname du echo env expr false find
  fold grep gunzip gzip head iconv id ln ls mkdir mkfifo mktemp mv nohup od paste printenv printf
  readlink rm rmdir sed seq sh sleep sort stty tail tar tee test touch tr true tty uname uniq wc
  xargs yes
`)

/** Tests skip what needs one of these, or use another one. */
const OPTIONAL_PROGRAMS = toList(`
  curl fish ldd lsof mandoc mount pgrep prometheus promtool ps setsid sha256sum sysctl tini unshare
  wget zsh
`)

/** These start further programs, which differ between systems. They get the user's PATH. */
const PROGRAMS_WITH_HELPERS = toList('apt-cache apt-get dpkg-deb git groff man shasum wine')

/** The headless shell starts twice as fast. */
const BROWSERS = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']

/** Finds a program in PATH by one of its names. */
export const findProgram = (...names: string[]): string | undefined =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((folder) => names.map((name) => resolve(folder, name)))
    .find((path) => existsSync(path))

/** Creates a folder with the programs that tests may run, and returns it. */
export function linkPrograms(folder: string): string {
  const link = (name: string, path = findProgram(name)) => {
    if (path) symlinkSync(path, join(folder, name))
  }
  const wrap = (name: string, path = findProgram(name)) => {
    if (!path) return
    const script = `#!/bin/sh\nPATH=${quote(process.env.PATH!)}\nexec ${quote(path)} "$@"\n`
    writeFileSync(join(folder, name), script, {mode: 0o755})
  }

  mkdirSync(folder)
  for (const name of [...BASE_PROGRAMS, ...OPTIONAL_PROGRAMS]) link(name)
  for (const name of PROGRAMS_WITH_HELPERS) wrap(name)
  wrap('chromium', process.env.CHROMIUM || findProgram(...BROWSERS))

  // The shims of a version manager do not work without the user's HOME.
  const npm = join(dirname(process.execPath), 'npm')
  link('node', process.execPath)
  link('npm', [process.env.npm_execpath ?? npm, npm].find(existsSync))
  return folder
}
