// The server refuses --store_dir if its configuration file names a folder too. To use another
// folder, it is started with a wrapper file, which includes that file and then sets the folder
// again.

import {isAbsolute, relative} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {type Block, type Origin, readConfig, renderBlock, renderText} from './config-file.ts'

/** Where a configuration file names the folder for JetStream data. */
export type StoreSetting = {
  /** Relative to the current folder of the server, not to the file. */
  folder?: string
  /** Returns the text for the wrapper file that sets another folder. */
  renderOverride(folder: string): string
}

export type ConfiguredStore = {
  /** Whether the file turns JetStream on. */
  isEnabled: boolean
  setting?: StoreSetting
}

const OFF = /^(false|no|off|disabled?)$/i

const findEntry = ({values}: Block, key: RegExp) => [...values].find(([name]) => key.test(name))

/** @throws as readConfig */
export function readConfiguredStore(file: string, origin: Origin): ConfiguredStore {
  const config = readConfig(file, origin)
  const topLevel = findSetting(config, /^store_?dir$/i)
  const [key, jetstream = 'off'] = findEntry(config, /^jetstream$/i) ?? []
  if (typeof jetstream === 'string') return {isEnabled: !OFF.test(jetstream), setting: topLevel}

  const [, enabled] = findEntry(jetstream, /^enabled?$/i) ?? []
  const isEnabled = !(typeof enabled === 'string' && OFF.test(enabled))
  const inBlock = findSetting(jetstream, /^store(_?dir)?$/i)
  if (!inBlock) return {isEnabled, setting: topLevel}

  // A later block replaces the whole earlier one. The old folder stays in it, because the server
  // refuses variables that nothing uses.
  const renderOverride = (folder: string) =>
    `${key}: ${renderBlock([...jetstream.lines, inBlock.renderOverride(folder)])}`
  return {isEnabled, setting: {...inBlock, renderOverride}}
}

function findSetting(block: Block, names: RegExp): StoreSetting | undefined {
  const [key, value] = findEntry(block, names) ?? []
  if (key === undefined) return undefined
  return {
    folder: typeof value === 'string' ? value : undefined,
    renderOverride: (folder) => `${key}: ${renderText(folder)}`,
  }
}

/** The line of the wrapper file that includes `file`. Servers accept only a relative path there. */
export function renderInclude(file: string, wrapperFolder: string): string {
  const path = relative(wrapperFolder, file)
  if (isAbsolute(path)) {
    throw new UsageError(
      `cannot replace the store_dir of ${file}, because temporary files are on another drive`,
      'set TEMP to a folder on the drive of that file',
    )
  }
  return path.includes('"') ? `include '${path}'` : `include "${path}"`
}
