import {readFile} from 'node:fs/promises'
import {join} from 'node:path'
import {isDeepStrictEqual} from 'node:util'
import {guides} from '../../src/help/guides.ts'
import {commandTree} from '../../src/help/tree.ts'
import {readManifest} from './manifest.mjs'

/** The topics that take flags before their command, as they do in the Go client. */
const TOPICS_WITH_FLAGS = [
  'bench:js',
  'bench:kv',
  'bench:service',
  'consumer',
  'server:check',
  'server:report',
  'server:request',
  'stream',
]

/** What is needed to read and complete the flag of a topic. */
const FLAG_FACTS = [
  'name',
  'type',
  'char',
  'allowNo',
  'aliases',
  'summary',
  'options',
  'helpValue',
  'multiple',
  'hidden',
]

/**
 * Creates the index and the help files of a build, by file name. Global flags are stored only once.
 *
 * @param folder that of the commands, relative to the root
 */
export async function describeCommands(root, folder) {
  const {commands, classes} = await readManifest(root, folder)
  const manifest = Object.values(commands)
  const load = ({id}) => classes.get(id)
  const anyCommand = load(manifest[0])
  const isGlobal = (name) => name in anyCommand.baseFlags && name !== 'json'
  const select = (flags, wanted) =>
    Object.fromEntries(Object.entries(flags).filter(([name]) => wanted(name)))
  const globalFlags = select(addFacts(manifest[0].flags, anyCommand), isGlobal)

  const shapes = JSON.parse(await readFile(join(root, 'src/shapes.json'), 'utf8'))
  const files = {'help/global-flags.json': globalFlags}
  for (const command of manifest) {
    const {
      id,
      aliases,
      summary,
      description,
      examples = [],
      args,
      flags,
      contradictions,
      exitCodes,
    } = command
    const {impact, impactOfFlags} = new (load(command))([], {bin: 'nats'})
    if (!impact) {
      throw new Error(
        `${id} does not declare its impact: add readonly impact = 'reads', 'writes' or 'deletes'`,
      )
    }

    const own = select(addFacts(flags, load(command)), (name) => !isGlobal(name))
    files[`help/${id.replaceAll(':', '/')}.json`] = {
      id,
      aliases,
      summary,
      description,
      examples,
      args,
      flags: own,
      commonFlags: command.commonFlags,
      contradictions,
      exitCodes,
      impact,
      impactOfFlags,
    }
    files[`shapes/${id.replaceAll(':', '/')}.json`] = shapes[id] ?? []
  }

  const texts = new Map([...describeIndex(manifest, globalFlags), ...toTexts(files)])
  for (const [name, {page}] of Object.entries(guides)) {
    texts.set(`guides/${name}.md`, await readFile(join(root, 'docs', page), 'utf8'))
  }

  return texts
}

/** The files by which a command line finds its command. */
export function describeIndex(commands, globalFlags) {
  const index = {
    globalFlags: Object.fromEntries(
      Object.entries(globalFlags).map(([name, {type, char, allowNo, aliases}]) => [
        name,
        {type, char, allowNo, aliases},
      ]),
    ),
    root: commandTree(commands),
    guides: Object.keys(guides),
  }
  for (const id of TOPICS_WITH_FLAGS) {
    const below = commands.filter((command) => command.id.startsWith(`${id}:`))
    // Tests build copies with only a few commands.
    if (below.length === 0) continue
    const topic = id.split(':').reduce((above, name) => above.children[name], index.root)
    setTopicFlags(topic, findSharedFlags(below, globalFlags))
  }
  return toTexts({'index.json': index, ...splitIndex(index)})
}

/**
 * The flags that most of the commands declare. Rarer ones can take a value in one command and none
 * in another, so that the name of the command could not be found.
 */
function findSharedFlags(commands, globalFlags) {
  const declared = commands.map(({flags = {}}) => flags)
  const shared = {}
  for (const name of new Set(declared.flatMap(Object.keys))) {
    const all = declared.flatMap((flags) => flags[name] ?? [])
    if (name === 'json' || name in globalFlags || all.length <= commands.length / 2) continue

    // Completion must not describe a flag as only one of the commands means it.
    const agreed = FLAG_FACTS.filter((fact) =>
      all.every((flag) => isDeepStrictEqual(flag[fact], all[0][fact])),
    )
    shared[name] = Object.fromEntries(agreed.map((fact) => [fact, all[0][fact]]))
  }
  return shared
}

/** The topics below a topic take its flags too: `bench js pub --msgs 5 sync`. */
function setTopicFlags(node, flags) {
  if (node.id) return
  node.flags = flags
  for (const child of Object.values(node.children)) setTopicFlags(child, flags)
}

const toTexts = (files) =>
  new Map(Object.entries(files).map(([path, content]) => [path, JSON.stringify(content)]))

/** Adds what help, completion and the shell need, and oclif's manifest leaves out. */
function addFacts(flags, command) {
  const declared = {...command.baseFlags, ...command.flags}
  return Object.fromEntries(
    Object.entries(flags).map(([name, flag]) => {
      const {hiddenAliases, onlySkipsQuestion, variable, fallback} = declared[name] ?? {}
      return [name, {...flag, hiddenAliases, onlySkipsQuestion, variable, fallback}]
    }),
  )
}

/** The files that src/loading/read-index.ts reads. */
function splitIndex(index) {
  const firstWords = structuredClone(index)
  const files = {'index/first-words.json': firstWords}
  for (const [name, topic] of Object.entries(firstWords.root.children)) {
    if (Object.keys(topic.children).length === 0) continue
    files[`index/topics/${name}.json`] = topic.children
    topic.children = undefined
  }
  return files
}
