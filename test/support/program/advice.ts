import {resolveImpact} from '#core/connection/settings/impact.ts'
import {commands, typed} from './build.ts'

/** `nats`, global flags with their values, and the rest of the command line. */
const INVOCATION = /\bnats (?:--no-context |--tlsfirst |--\S+ \S+ )*([^`;&]*)/g
const longestFirst = commands.toSorted((a, b) => b.id.length - a.id.length)

/** The first command that a text names, with its flags. */
export function findFirstCommand(text: string) {
  for (const [, line = ''] of text.matchAll(INVOCATION)) {
    const command = longestFirst.find((other) => new RegExp(`^${typed(other)}\\b`).test(line))
    const flags = [...line.matchAll(/ --([\w-]+)/g)].map(([, name]) => [name, true])
    if (command) return {command, flags: Object.fromEntries(flags)}
  }
  return undefined
}

/**
 * Whether the first command in a text deletes, by the impact that it declares. An edit only does so
 * with --force: it declares that because of lower limits, and first shows what they would delete.
 */
export function leadsWithDeletion(text: string): boolean {
  const first = findFirstCommand(text)
  if (!first) return false

  const {command, flags} = first
  if (flags.help) return false
  if (command.id.endsWith(':edit') && !flags.force) return false
  return resolveImpact(command, flags) === 'deletes'
}
