// What the tests depend on besides the code. Workers, servers and commands inherit it.

import {mkdirSync} from 'node:fs'
import {homedir} from 'node:os'
import {join} from 'node:path'
import {linkPrograms} from './tools/programs.ts'

export type Variables = Record<string, string | undefined>

/** The only variables of the user that tests get. */
const KEPT = [
  // The settings in docs/contributing/development.md.
  /^(RUNS|SEED|FAULTS|NATS_PROGRAM|RECORDS_MODULES|COVERAGE_RECORDS|WINEPREFIX)$/,
  // For vitest itself.
  /^(VITEST.*|CI|NO_COLOR)$/,
  // Some systems cannot run programs without these.
  /^(TMPDIR|LD_LIBRARY_PATH|NIX_LD.*|QEMU_.*)$/,
  /^(SystemRoot|SystemDrive|ComSpec|PATHEXT|TEMP|TMP)$/i,
]

/** The user's proxy, certificate authorities and settings of npm. */
const FOR_DOWNLOADS = [
  /^(https?|all|no)_proxy$/i,
  /^(NODE_EXTRA_CA_CERTS|SSL_CERT_FILE|SSL_CERT_DIR)$/,
  /^npm_(config_.*|token)$/i,
]

const FIXED = {
  NODE_ENV: 'test',
  // See `ifSuccessful`.
  THROW_IGNORED_BUGS: '1',
  TZ: 'UTC',
  LC_ALL: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8',
  // Servers report their cores, and many of them run at a time.
  GOMAXPROCS: '2',
  // The outermost bash reads its startup files if stdin is a socket, as the pipes of Node are.
  SHLVL: '1',
  npm_config_update_notifier: 'false',
}

function pickVariables(patterns: RegExp[]): Variables {
  const isWanted = (name: string) => patterns.some((pattern) => pattern.test(name))
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => isWanted(name)))
}

function replaceVariables(variables: Variables): void {
  for (const name of Object.keys(process.env)) delete process.env[name]
  Object.assign(process.env, variables)
}

/** Call this before `isolateEnvironment`. */
export const readDownloadSettings = (): Variables => ({
  npm_config_userconfig: join(homedir(), '.npmrc'),
  ...pickVariables(FOR_DOWNLOADS),
})

/**
 * Replaces the variables, the PATH and the HOME of this process.
 *
 * @param folder a temporary folder
 * @returns a function that restores them
 */
export function isolateEnvironment(folder: string): () => void {
  const original = {...process.env}
  const home = join(folder, 'home')
  mkdirSync(home)
  // Links need a privilege on Windows.
  const PATH = process.platform === 'win32' ? process.env.PATH : linkPrograms(join(folder, 'bin'))

  replaceVariables({...pickVariables(KEPT), ...FIXED, PATH, HOME: home, USERPROFILE: home})
  process.umask(0o022)
  return () => replaceVariables(original)
}
