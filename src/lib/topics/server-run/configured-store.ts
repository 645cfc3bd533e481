import {isAbsolute, relative} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {type Block, type Origin, readConfig, renderBlock, renderText} from './config-file.ts'

/** Where a configuration file names the folder for JetStream data. */
export type StoreSetting = {
  /** Relative to the current folder of the server, not to the file. */
  folder?: string
  /** The entry that sets another folder, when it follows the file. */
  replace(folder: string): string
}

export type ConfiguredStore = {
  isEnabled: boolean
  setting?: StoreSetting
}

const OFF = /^(false|no|off|disabled?)$/i

const findEntry = ({values}: Block, key: RegExp) => [...values].find(([name]) => key.test(name))

/** @throws as readConfig */
export function readConfiguredStore(file: string, origin: Origin): ConfiguredStore {
  const config = readConfig(file, origin)
  const outer = findSetting(config, /^store_?dir$/i)
  const [key, jetstream = 'off'] = findEntry(config, /^jetstream$/i) ?? []
  if (typeof jetstream === 'string') return {isEnabled: !OFF.test(jetstream), setting: outer}

  const [, enabled] = findEntry(jetstream, /^enabled?$/i) ?? []
  const isEnabled = !(typeof enabled === 'string' && OFF.test(enabled))
  const inner = findSetting(jetstream, /^store(_?dir)?$/i)
  if (!inner) return {isEnabled, setting: outer}

  // A later block replaces the whole earlier one. The old folder stays in it, because the server
  // refuses variables that nothing uses.
  const replace = (folder: string) =>
    `${key}: ${renderBlock([...jetstream.lines, inner.replace(folder)])}`
  return {isEnabled, setting: {...inner, replace}}
}

function findSetting(block: Block, names: RegExp): StoreSetting | undefined {
  const [key, value] = findEntry(block, names) ?? []
  if (key === undefined) return undefined
  return {
    folder: typeof value === 'string' ? value : undefined,
    replace: (folder) => `${key}: ${renderText(folder)}`,
  }
}

/** The entry that includes a file in one in `folder`. Servers take only relative paths there. */
export function renderInclude(file: string, folder: string): string {
  const path = relative(folder, file)
  if (isAbsolute(path)) {
    throw new UsageError(
      `cannot replace the store_dir of ${file}, because temporary files are on another drive`,
      'set TEMP to a folder on the drive of that file',
    )
  }
  return path.includes('"') ? `include '${path}'` : `include "${path}"`
}
