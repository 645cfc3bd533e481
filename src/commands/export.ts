import {existsSync, readdirSync, statSync} from 'node:fs'
import {join} from 'node:path'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, force, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {makeFolder} from '#core/os/files.ts'
import {writeReport} from '#core/os/output-file.ts'
import {describeUnknown} from '#topics/apply/export/essential.ts'
import {chooseExportFormat, splitIntoFiles} from '#topics/apply/export/export-files.ts'
import {
  createProtectionFinder,
  describeRemoved,
  type ReplacedFile,
  readReplaced,
  readWritten,
} from '#topics/apply/export/export-replaced.ts'
import {describeStored, readStored} from '#topics/apply/export/stored.ts'
import {findSizeProblem, SPLIT_HINT} from '#topics/apply/read/size.ts'

const FORMATS = ['nats', 'kubernetes'] as const

export default class Export extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Write streams, consumers and buckets as YAML'
  static override description =
    'Writes only settings that differ from the defaults. `nats apply` creates the same configuration again. Ephemeral consumers are left out. An earlier export is replaced, and keeps its prevent_delete and prevent_update; for a file with comments, variables or another format it asks first. If a stream or consumer cannot be reached, nothing is written and the exit code is 9.'
  static override examples = examples(
    '',
    'ORDERS',
    '--output nats/',
    '--format kubernetes --output manifests/',
  )
  static override args = {
    names: Args.string({
      multiple: true,
      description: 'Only these streams or buckets, with their consumers',
    }),
  }
  static override flags = withDefaultsInHelp(
    {
      output: textFlag(
        'PATH',
        'Write to this file, or to a file for each stream if it is a folder or ends in /',
      ),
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
    const api = await this.jetstream()
    const {found, all: allStreamNames} = await readStored(api, args.names ?? [])
    const {output} = flags
    const isFolder =
      output !== undefined &&
      (output.endsWith('/') || (existsSync(output) && statSync(output).isDirectory()))
    // The keys are relative to --output, so '' stands for that file itself.
    const files = isFolder ? splitIntoFiles(found) : new Map([['', found]])
    const replaced =
      output === undefined ? [] : readReplaced([...files.keys()].map((name) => join(output, name)))

    const options = {prefix: api.prefix, findProtection: createProtectionFinder(replaced)}
    const format = chooseExportFormat(
      flags.format ?? 'nats',
      allStreamNames,
      this.reporter,
      options,
    )

    for (const warning of found.flatMap(describeUnknown)) this.warn(warning)
    const wholeExport = format.describe(found)
    if (output === undefined) {
      this.log(() => this.checkSize('the export', wholeExport.toYaml()).trimEnd())
      return wholeExport.content
    }

    const texts = new Map(
      [...files].map(([name, streams]) => [join(output, name), format.describe(streams).toYaml()]),
    )
    const losingSettings = this.warnOfRemoved(replaced, [...texts.values()])
    const edited = replaced.filter(({text}) => !format.isExported(text)).map(({path}) => path)

    if (edited.length > 0) {
      await this.changes.confirm(
        `Replace ${edited.join(', ')} with comments, variables or formatting of its own?`,
        flags,
      )
    } else if (losingSettings.length > 0) {
      await this.changes.confirm(`Really replace ${losingSettings.join(', ')}?`, flags, {
        kind: 'optional',
      })
    }

    if (isFolder) makeFolder(output)
    for (const [path, text] of texts) writeReport(path, this.checkSize(path, text), 0o644)
    this.notice(`Wrote ${describeStored(found)} to ${output}`)
    if (isFolder && !args.names) this.warnOfOtherFiles(output, [...files.keys()])
    return wholeExport.content
  }

  /** Warns if `apply` would refuse a text, and returns it. */
  private checkSize(name: string, text: string): string {
    const problem = findSizeProblem(text)
    if (problem) this.warn(`${name} ${problem}, so apply will refuse it; ${SPLIT_HINT}`)
    return text
  }

  /**
   * Warns of settings that the replaced files have, and the new texts do not.
   *
   * @returns the paths of these files
   */
  private warnOfRemoved(replaced: ReplacedFile[], texts: string[]): string[] {
    if (replaced.length === 0) return []
    const written = readWritten(texts)
    return replaced.flatMap((file) => {
      const removed = describeRemoved(file, written)
      for (const setting of removed) this.warn(`replacing ${file.path} removes ${setting}`)
      return removed.length > 0 ? [file.path] : []
    })
  }

  /** Warns of files from earlier exports, because `apply` would create their streams again. */
  private warnOfOtherFiles(folder: string, written: string[]): void {
    const others = readdirSync(folder)
      .sort()
      .filter((name) => name.endsWith('.yaml') && !written.includes(name))
    if (others.length > 0) {
      this.warn(
        `${folder} also contains ${others.join(', ')}: remove the files of resources that were deleted on the server`,
      )
    }
  }
}
