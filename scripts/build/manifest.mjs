// Writes oclif.manifest.json for oclif's tools.
import {readFile, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {Plugin} from '@oclif/core'
import {commandTree} from '../../src/help/tree.ts'

/**
 * The declarations of the commands in the format of `oclif manifest`, and their classes.
 *
 * @param root the folder of package.json
 * @param folder the commands, relative to it
 */
export async function readManifest(root, folder) {
  const pjson = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
  pjson.oclif.commands = folder ?? pjson.oclif.commands
  const plugin = new Plugin({
    root,
    pjson,
    isRoot: true,
    ignoreManifest: true,
    errorOnManifestCreate: true,
  })
  await plugin.load()

  // oclif lists files in the order of the file system.
  const commands = Object.entries(plugin.manifest.commands).sort(([a], [b]) => (a < b ? -1 : 1))
  const classes = new Map()
  for (const [id] of commands) classes.set(id, await plugin.findCommand(id))
  return {...plugin.manifest, commands: Object.fromEntries(commands), classes}
}

/** The aliases that the index adds to those of a command, such as `stream:remove`. */
function findHiddenAliases(root, {id, aliases}) {
  const topic = id.split(':')
  const name = topic.pop()
  const {names} = topic.reduce((above, word) => above.children[word], root)
  const hidden = Object.keys(names)
    .filter((alias) => names[alias] === name)
    .map((alias) => [...topic, alias].join(':'))
    .filter((alias) => !aliases.includes(alias))
  return hidden.length > 0 ? hidden : undefined
}

/**
 * Writes a line per command. oclif finds and loads commands by `id` and `aliases`. `oclif readme`
 * fails without `args`, and shows summaries and flags, which also serve to compare the commands
 * with those of other clients. `oclif manifest` writes everything else.
 */
function formatManifest({version, commands}) {
  const all = Object.values(commands)
  const isGlobal = (flag) => flag !== 'json' && all.every(({flags}) => flag in flags)
  const root = commandTree(all)
  const lines = all.map(({id, aliases, hidden, summary, args, flags}) => {
    const own = Object.entries(flags).filter(([flag]) => !isGlobal(flag))
    const short = {
      id,
      aliases,
      hiddenAliases: findHiddenAliases(root, {id, aliases}),
      hidden,
      summary,
      args: Object.fromEntries(
        Object.entries(args).map(([arg, {name, required}]) => [arg, {name, required}]),
      ),
      flags: Object.fromEntries(
        own.map(([flag, {type, char, aliases, allowNo}]) => [
          flag,
          {type, char, aliases, allowNo: allowNo || undefined},
        ]),
      ),
    }
    return `${JSON.stringify(id)}: ${JSON.stringify(short)}`
  })
  return `{"version": ${JSON.stringify(version)}, "commands": {\n${lines.join(',\n')}\n}}\n`
}

export async function writeManifest(root) {
  await writeFile(join(root, 'oclif.manifest.json'), formatManifest(await readManifest(root)))
}
