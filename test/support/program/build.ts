import {readFileSync, realpathSync} from 'node:fs'
import {join} from 'node:path'
import type {Impact} from '#core/connection/settings/impact.ts'
import type {Index, Node} from '../../../src/argv.ts'

export const ROOT = join(import.meta.dirname, '..', '..', '..')

/** The folder of the build under test. */
export const BUILD = join(realpathSync(join(ROOT, 'dist', 'commands')), '..')

export type Flag = {
  name: string
  type: 'boolean' | 'option'
  char?: string
  aliases?: string[]
  summary?: string
  hidden?: boolean
  required?: boolean
  allowNo?: boolean
  helpValue?: string
  helpGroup?: string
  options?: string[]
}
export type Command = {
  id: string
  aliases: string[]
  summary: string
  examples: string[]
  args: Record<
    string,
    {required?: boolean; multiple?: boolean; description?: string; options?: string[]}
  >
  /** Without the global flags. */
  flags: Record<string, Flag>
  commonFlags?: string[]
  contradictions?: Record<string, string[]>[]
  impact: Impact
  impactOfFlags?: Record<string, Impact>
}

export const readBuildFile = (name: string) => readFileSync(join(BUILD, name), 'utf8')
const read = (name: string) => JSON.parse(readBuildFile(name))

export const index: Index = read('index.json')
export const globalFlags: Record<string, Flag> = read('help/global-flags.json')
export const commands: Command[] = idsBelow(index.root).map((id) =>
  read(`help/${id.replaceAll(':', '/')}.json`),
)

/** The commands in `nats --help`. */
export const listedCommands = commands.filter(({id}) => {
  const node = id.split(':').reduce((above, name) => above.children[name]!, index.root)
  return !node.hidden
})

function idsBelow({id, children}: Node): string[] {
  return [...(id ? [id] : []), ...Object.values(children).flatMap(idsBelow)]
}

/** A command as typed, without `nats`. */
export const typed = ({id}: Command) => id.replaceAll(':', ' ')

/** The examples in the help of a command. */
export const listExamples = (command: Command) =>
  command.examples.map((text) =>
    text.replaceAll('<%= config.bin %>', 'nats').replaceAll('<%= command.id %>', typed(command)),
  )
