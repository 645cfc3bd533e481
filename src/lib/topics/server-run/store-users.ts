// Finds the running server that uses a store, a folder with JetStream data. nats-server does not
// lock its store, and closes its files when it is idle. So besides open files, this reads the
// arguments and configurations of the running servers.

import {readdirSync, readFileSync, readlinkSync, statSync} from 'node:fs'
import {basename, isAbsolute, join} from 'node:path'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {SYSTEM} from '#core/os/platform.ts'
import type {Origin} from './config-file.ts'
import {readConfiguredStore} from './configured-store.ts'
import {runTool} from './processes.ts'

type ServerProcess = Origin & {
  pid: number
  args: string[]
  openFiles: string[]
}

type IsServer = (program: string) => boolean

/**
 * Finds a server on this machine that has its JetStream data in one of the folders.
 *
 * @param binary a server that may have an unusual name
 * @returns its process ID
 * @throws if the processes cannot be listed
 */
export async function findStoreUser(
  folders: string[],
  binary: string,
  platform = SYSTEM,
): Promise<number | undefined> {
  const stores = folders.flatMap((folder) => identifyStore(folder) ?? [])
  if (stores.length === 0) return undefined
  if (platform === 'win32') throw new Error('this is not possible on Windows')

  const isServer: IsServer = (program) =>
    basename(program).startsWith('nats-server') || basename(program) === basename(binary)
  const servers = platform === 'linux' ? listWithProc(isServer) : await listWithTools(isServer)
  const usesStore = (server: ServerProcess) =>
    listStoreFolders(server).some((folder) =>
      stores.includes(identifyStore(server.locate(folder)) ?? ''),
    )
  return servers.find(usesStore)?.pid
}

/** Processes end, and those of other users cannot be read. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** The same for all paths to a store, also through links and in containers. */
function identifyStore(folder: string): string | undefined {
  const status = ifReadable(() => statSync(`${folder}/jetstream`, {bigint: true}))
  return status && `${status.dev}:${status.ino}`
}

/** Open files come first, because a configuration may have changed since the start. */
function listStoreFolders(server: ServerProcess): string[] {
  const {args, env, openFiles} = server
  // In `/data/jetstream/ACCOUNT/streams/…`, the store is `/data`.
  const open = openFiles.flatMap(
    (file) => /^(.*)\/jetstream\/[^/]+\/(streams|_js_)\//.exec(file)?.[1] ?? [],
  )
  if (open.length > 0) return open

  const file = readFlag(args, 'c|config')
  const configured = file ? ifReadable(() => readConfiguredStore(file, server)) : undefined
  const isEnabled = args.some((arg) => /^--?(js|jetstream)(=true)?$/.test(arg))
  if (!isEnabled && !configured?.isEnabled) return []

  const given = readFlag(args, 'sd|store_dir') ?? configured?.setting?.folder
  if (given) return [given]
  return env.TMPDIR ? [join(env.TMPDIR, 'nats')] : []
}

/**
 * Go accepts one or two dashes, and a value after `=` or as the next argument.
 *
 * @param names the spellings of one flag, as a pattern: `c|config`
 */
const readFlag = (args: string[], names: string): string | undefined =>
  new RegExp(`(?:^|\0)--?(?:${names})[=\0]([^\0]*)`).exec(args.join('\0'))?.[1]

function listWithProc(isServer: IsServer): ServerProcess[] {
  const pids = readdirSync('/proc').map(Number).filter(Boolean)
  return pids.flatMap((pid) => ifReadable(() => readProcess(pid, isServer)) ?? [])
}

function readProcess(pid: number, isServer: IsServer): ServerProcess | undefined {
  const folder = `/proc/${pid}`
  const read = (name: string) => readFileSync(`${folder}/${name}`, 'utf8').split('\0')
  const [program = '', ...args] = read('cmdline')
  if (!isServer(program)) return undefined

  const env: Origin['env'] = {TMPDIR: '/tmp'}
  for (const entry of read('environ')) {
    const [name = '', ...value] = entry.split('=')
    env[name] = value.join('=')
  }
  const openFiles = readdirSync(`${folder}/fd`).flatMap(
    (fd) => ifReadable(() => readlinkSync(`${folder}/fd/${fd}`)) ?? [],
  )
  const locate = (path: string) => `${folder}/${isAbsolute(path) ? 'root' : 'cwd'}/${path}`
  return {pid, args, env, openFiles, locate}
}

/** For macOS. It does not see environment variables, or arguments with spaces. */
async function listWithTools(isServer: IsServer): Promise<ServerProcess[]> {
  const servers: ServerProcess[] = []
  for (const line of (await runTool('ps', ['-xww', '-o', 'pid=', '-o', 'args='])).split('\n')) {
    const [pid = '', program = '', ...args] = line.trim().split(/ +/)
    if (!isServer(program)) continue

    const files = await ifSuccessful(runTool('lsof', ['-nP', '-Ffn', '-p', pid]), '')
    // For each file, lsof prints a line `fDESCRIPTOR` and a line `nPATH`.
    const cwd = /^fcwd\nn(.*)/m.exec(files)?.[1] ?? '/'
    const openFiles = files.match(/(?<=^n)\/.*/gm) ?? []
    const locate = (path: string) => (isAbsolute(path) ? path : join(cwd, path))
    servers.push({pid: Number(pid), args, env: {}, openFiles, locate})
  }
  return servers
}
