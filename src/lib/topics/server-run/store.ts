import {basename, dirname, join, resolve} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {nameMember} from './cluster.ts'
import {type ConfiguredStore, readConfiguredStore} from './configured-store.ts'
import type {ServerOptions} from './start.ts'
import {findStoreUser} from './store-users.ts'

/** A script may just have told the previous server to stop. */
const STOPPING_MS = 1000
type Request = Pick<ServerOptions, 'binary' | 'config' | 'jetstream' | 'name' | 'storeDir'> & {
  cluster?: number
}

/** `storeDir` is undefined if the servers use a temporary folder, or read it from their file. */
type Store = Pick<ServerOptions, 'storeDir' | 'storeSetting'> & {
  /** Tells the user what becomes of the data. It follows the words `Stop with Ctrl+C; `. */
  dataNotice: string
}

/**
 * Chooses the folder for JetStream data: --store-dir, the configured one, or a temporary one.
 *
 * @throws CliError (8) if a running server uses it
 */
export async function chooseStore(request: Request, reporter: Reporter): Promise<Store> {
  const {config, cluster, jetstream, storeDir: flagFolder} = request
  const configured = readStore(config, reporter)
  const storeSetting = configured?.setting
  const isEnabled = jetstream || cluster || configured?.isEnabled
  const chosenFolder = flagFolder ?? (isEnabled ? storeSetting?.folder : undefined)

  if (chosenFolder) {
    await refuseUsed(chosenFolder, request, reporter)
    if (flagFolder === undefined) {
      reporter.inform(
        `Using the JetStream data in ${resolve(chosenFolder)}, the store_dir of ${config}: changes are permanent (--store-dir FOLDER uses another)`,
      )
    }
    // Without --store-dir, a single server reads the folder from its file. A cluster needs it as an
    // option, because each member gets a subfolder.
    const storeDir = cluster ? chosenFolder : flagFolder
    return {storeDir, storeSetting, dataNotice: `the data is kept in ${chosenFolder}`}
  }

  if (isEnabled) {
    return {storeSetting, dataNotice: 'the data is then deleted (--store-dir FOLDER keeps it)'}
  }
  if (!configured) return {dataNotice: `the data is kept only if ${config} sets store_dir`}
  return {dataNotice: 'no data is kept (streams and buckets need --jetstream)'}
}

/** @returns undefined if the file is not understood */
function readStore(config: string | undefined, reporter: Reporter): ConfiguredStore | undefined {
  if (config === undefined) return {isEnabled: false}

  // The server gets its temporary folder in these variables. With empty values, a `store_dir` that
  // refers to them counts as no folder.
  const env = {...process.env, TMPDIR: '', TMP: ''}
  try {
    return readConfiguredStore(config, {env, locate: (path) => path})
  } catch (error) {
    // The file is too large.
    if (error instanceof CliError) throw error
    reporter.inform(`not checked whether ${config} sets store_dir: ${(error as Error).message}`)
    return undefined
  }
}

async function refuseUsed(folder: string, {binary, cluster, name}: Request, reporter: Reporter) {
  const folders = cluster
    ? Array.from({length: cluster}, (_, index) => join(folder, nameMember(index, name)))
    : []
  folders.push(folder)
  // Servers log this subfolder as their store. A server that is started on it moves the streams.
  if (basename(resolve(folder)) === 'jetstream') folders.push(dirname(resolve(folder)))

  const pid = await poll(() => findStoreUser(folders, binary), {
    timeout: STOPPING_MS,
    interval: 100,
    until: (user) => user === undefined,
  }).catch((error: Error) => {
    reporter.inform(`not checked whether a running server uses ${folder}: ${error.message}`)
  })
  if (pid === undefined) return

  throw new CliError(`a running server (process ID ${pid}) uses the data in ${resolve(folder)}`, {
    exitCode: ExitCode.Conflict,
    hint: 'stop that server, or pass another folder with --store-dir',
  })
}
