import {existsSync} from 'node:fs'
import {join} from 'node:path'
import {COMMON_COMMANDS} from '#core/base/common-commands.ts'
import {NotFoundError} from '#core/base/errors.ts'
import {didYouMean, expandExamples} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, force, textFlag} from '#core/flags/flags.ts'
import {makeFolder, readTextIfExists} from '#core/os/files.ts'
import {writeReport} from '#core/os/output-file.ts'
import {counted} from '#core/output/human.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {columns} from '#core/output/terminal.ts'
import type {Topic} from '#core/program.ts'

/** A node with an id, such as `kv:put`, is a command. */
const listCommandIds = ({id, hidden, children}: Topic): string[] => [
  ...(id && !hidden ? [id] : []),
  ...Object.values(children).flatMap(listCommandIds),
]

function listCommonFirst(name: string, topic: Topic): string[] {
  const common = (COMMON_COMMANDS[name] ?? []).map((command) => topic.children[command]!)
  return [...new Set([...common, topic].flatMap(listCommandIds))]
}

export default class Cheat extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show example commands for a topic'
  static override description =
    'Lists the topics when none is given. --save writes a file for each topic, in the format of the `cheat` program.'
  static override examples = examples('kv', '--save ~/.config/cheat/cheatsheets/nats')
  static override args = {
    topic: Args.string({description: 'Topic or command to show examples for'}),
  }
  static override flags = {
    list: Flags.boolean({summary: 'List the topics'}),
    save: textFlag('FOLDER', 'Write the examples of all topics to files in this folder'),
    force,
  }
  static override contradictions = [{list: ['save'] as const}]

  async run() {
    const {args, flags} = await this.parse(Cheat)
    const {commands, readFile} = this.wholeProgram

    const renderSheet = (ids: string[]) =>
      ids
        .map((id) => JSON.parse(readFile(`help/${id.replaceAll(':', '/')}.json`)))
        .map((command) => `# ${command.summary}\n${expandExamples(command).join('\n')}\n`)
        .join('\n')

    const idsByTopic = new Map(
      Object.entries(commands.children)
        .map(([name, topic]) => [name, listCommonFirst(name, topic)] as const)
        .filter(([, ids]) => ids.length > 0),
    )
    const topics = [...idsByTopic.keys()]

    if (flags.save !== undefined) {
      const folder = flags.save
      const files = [...idsByTopic].map(([topic, ids]) => ({
        path: join(folder, topic),
        text: renderSheet(ids),
      }))
      const changed = files.filter(
        ({path, text}) => existsSync(path) && readTextIfExists(path) !== text,
      )

      if (changed.length > 0) {
        await this.changes.confirm(
          `Replace ${counted(changed.length, 'file')} in ${quote(flags.save)}?`,
          flags,
        )
      }

      makeFolder(flags.save, 0o755)
      for (const {path, text} of files) writeReport(path, text, 0o644)
      this.log(`Wrote ${counted(files.length, 'file')} to ${flags.save}`)
      return {folder: flags.save, topics}
    }

    if (flags.list) {
      this.log(topics.join('\n'))
      return {topics}
    }

    if (args.topic === undefined) {
      this.log(wrap(topics.join(', '), columns()).join('\n'))
      this.log('\nShow the examples of a topic: nats cheat TOPIC')
      return {topics}
    }

    const topic = commands.names[args.topic] ?? args.topic
    const ids = idsByTopic.get(topic)
    if (!ids) {
      throw new NotFoundError(
        `no examples for ${quote(args.topic)}`,
        didYouMean(args.topic, topics) ?? 'list the topics: nats cheat --list',
      )
    }

    const text = renderSheet(ids)
    this.log(text.trimEnd())
    return {topic, text}
  }
}
