import {existsSync, readdirSync, statSync} from 'node:fs'
import {join} from 'node:path'
import {NatsCommand} from '../lib/command.ts'
import {makeFolder, readNamedFile, replaceFile, streamAt} from '../lib/files.ts'
import {Args, examples, Flags, force, text, withFallbacks} from '../lib/flags.ts'
import {formatOf, splitIntoFiles} from '../lib/manifest/export-files.ts'
import {readStored} from '../lib/manifest/stored.ts'
import {counted} from '../lib/output/human.ts'

const FORMATS = ['nats', 'kubernetes'] as const

export default class Export extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Write streams, consumers and buckets as YAML'
  static override description =
    'Writes only settings that differ from the defaults. `nats apply` creates the same configuration again. Ephemeral consumers are left out. An earlier export is replaced; for a file with comments, variables or another format it asks first. If a stream or consumer cannot be reached, nothing is written and the exit code is 9.'
  static override examples = examples('', 'ORDERS', '--output nats/', '--format kubernetes --output manifests/')
  static override args = {
    names: Args.string({multiple: true, description: 'Only these streams or buckets, with their consumers'}),
  }
  static override flags = withFallbacks(
    {
      output: text('PATH', 'Write to this file, or to a file for each stream if it is a folder or ends in /'),
      format: Flags.option({options: FORMATS})({
        helpValue: 'FORMAT',
        summary: 'Format of the files; kubernetes writes manifests for the JetStream controller',
      }),
      force,
    },
    {format: 'nats'},
  )

  async run() {
    const {args, flags} = await this.parse(Export)
    const {found, all} = await readStored(await this.jetstream(), args.names ?? [])
    const format = formatOf(flags.format ?? 'nats', all, this.warn)
    const whole = format.describe(found)
    const {output} = flags
    if (output === undefined) {
      this.log(() => whole.toYaml().trimEnd())
      return whole.content
    }
    const isFolder = output.endsWith('/') || (existsSync(output) && statSync(output).isDirectory())
    const files = isFolder ? splitIntoFiles(found) : new Map([['', found]])
    const paths = [...files].map(([name, streams]): [string, string] => [
      join(output, name),
      format.describe(streams).toYaml(),
    ])
    const isEdited = (path: string) => hasText(path) && !format.isExported(readNamedFile(path))
    const edited = paths.map(([path]) => path).filter(isEdited)
    if (edited.length > 0)
      await this.confirm(`Replace ${edited.join(', ')} with comments, variables or formatting of its own?`, flags)
    if (isFolder) makeFolder(output)
    for (const [path, content] of paths) replaceFile(path, content, 0o644)
    this.notice(`Wrote ${counted(found.length, 'stream')} to ${output}`)
    if (isFolder && !args.names) this.warnOfOtherFiles(output, [...files.keys()])
    return whole.content
  }

  /** Warns of files from earlier exports, because `apply` would create their streams again. */
  private warnOfOtherFiles(folder: string, written: string[]): void {
    const others = readdirSync(folder)
      .sort()
      .filter((name) => name.endsWith('.yaml') && !written.includes(name))
    if (others.length > 0)
      this.warn(`WARNING: ${folder} also contains ${others.join(', ')}: remove what was deleted on the server`)
  }
}

/** Whether a path is a file that an export would replace, and not empty. */
const hasText = (path: string): boolean =>
  existsSync(path) && streamAt(path) === undefined && readNamedFile(path).trim() !== ''
