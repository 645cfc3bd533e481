import {isInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import {adviceCommand, formatCommands} from '../health/advice.ts'
import {type Fields, listDifferences} from './fields.ts'

type Settings<Options> = {
  /** Makes the configuration from options. */
  build: (options: Options) => Json
  /** The flags whose values are nanoseconds. */
  durations: string[]
  /** With these, a missing field equals its default. */
  fields?: Fields
}

/**
 * Names the command that creates the same configuration without prompts. Options that change nothing are
 * omitted.
 *
 * @param command its `flags` are always included
 */
export function equivalentCommand<Options extends object>(
  command: {topic: string; names: string[]; flags?: string[]},
  options: Options,
  {build, durations, fields}: Settings<Options>,
): string {
  const config = build(options)
  const isNeeded = (option: string) => {
    try {
      return listDifferences(config, build({...options, [option]: undefined}), fields).length > 0
    } catch {
      // Without this option, the others are invalid.
      return true
    }
  }

  const flags = Object.entries(options)
    .filter(([option]) => isNeeded(option))
    .flatMap(([option, value]) => {
      if (typeof value === 'boolean') return [value ? `--${option}` : `--no-${option}`]
      const text = (item: unknown) =>
        durations.includes(option) && isInteger(item) ? formatNanoseconds(item) : String(item)
      return [value].flat().flatMap((item) => [`--${option}`, text(item)])
    })
  const allFlags = [...(command.flags ?? []), ...flags, '--defaults']
  const line = formatCommands([adviceCommand(command.topic, 'add', command.names, ...allFlags)])
  return `Equivalent command:\n${line}`
}

/** The flags of the fields that are durations. */
export const durationFlags = (fields: Fields): string[] =>
  Object.values(fields).flatMap(({kind, flag}) => {
    if (typeof kind === 'object' && 'fields' in kind) return durationFlags(kind.fields)
    return kind === 'duration' && flag ? [flag] : []
  })
