// Loads the parts of the program from src/, in place of src/loading/loader.ts.
import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {globalFlags} from '#core/flags/flags.ts'
import {parts} from '../../src/loading/parts.ts'
import {describeCommands, describeIndex} from '../build/describe.mjs'

const root = join(import.meta.dirname, '..', '..')
/** Describing all commands takes seconds, and only these parts need it. */
const NEEDS_HELP = /^(help|guide|complete|commands\/cheat)/

/** The commands in src/. Names and aliases are those of the manifest, if that has the command. */
async function listCommands() {
  const {commands} = JSON.parse(readFileSync(join(root, 'oclif.manifest.json'), 'utf8'))
  const ids = readdirSync(join(root, 'src', 'commands'), {recursive: true})
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length).replaceAll(/[\\/]/g, ':'))

  const readNew = async (id) => {
    const {default: command} = await load(`commands/${id.replaceAll(':', '/')}`)
    return {id, aliases: command.aliases, summary: command.summary, hidden: command.hidden}
  }
  return Promise.all(ids.sort().map((id) => commands[id] ?? readNew(id)))
}

const {json: _, ...flags} = globalFlags
let files = describeIndex(await listCommands(), flags)
let described

export async function load(name) {
  if (NEEDS_HELP.test(name)) {
    described ??= describeCommands(root, 'src/commands')
    files = await described
  }
  return parts[name] ? parts[name]() : import(`../../src/${name}.ts`)
}

export function readBuildFile(name) {
  if (!files.has(name)) throw new Error(`a build has no file ${name}`)
  return files.get(name)
}
