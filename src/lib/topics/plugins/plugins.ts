import type {Ending} from '#core/base/compat.ts'
import {shellLine} from '#core/base/text.ts'
import {allPlugins, listPlugins} from './find.ts'

export {listPlugins}

type Commands = Parameters<typeof allPlugins>[0]

export const isHidden = (name: string, commands: Commands): boolean =>
  allPlugins(commands).some((one) => one.name === name && one.hidden)

/** Returns a warning if a command hides a plugin of the same name. */
export function hiddenPluginWarning(name: string, commands: Commands): string | undefined {
  const plugin = allPlugins(commands).find((one) => one.name === name && one.hidden)
  return (
    plugin &&
    `the command ${name} is new and hides your plugin ${plugin.command}; run that with: ${shellLine`nats plugins run ${name}`}`
  )
}

/**
 * Runs a plugin, and returns its exit code; undefined if no plugin has this name.
 *
 * @param leading global flags before the name
 */
export async function runPlugin(
  [name, ...words]: string[],
  leading: string[],
  commands: Commands,
): Promise<Ending | undefined> {
  const plugin = allPlugins(commands).find((one) => one.name === name)
  if (!plugin) return undefined
  const {PluginCommand} = await import('./command.ts')
  return PluginCommand.execute(plugin.name, [...leading, '--', plugin.command, ...words])
}
