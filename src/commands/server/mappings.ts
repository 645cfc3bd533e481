import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args} from '#core/flags/flags.ts'
import {openStdin, readLines} from '#core/message/stdin.ts'
import {checkSubject, MAX_SUBJECT_LENGTH} from '#core/message/subject.ts'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import {outputBusy} from '#core/os/pipe-queue.ts'
import {formatNumber} from '#core/output/human.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'

export default class ServerMappings extends NatsCommand<{subject: string; mapped?: string}> {
  static override aliases = ['server:mapping']
  static override goClient: GoCompatibility = {successes: ['finding']}

  readonly impact = 'reads'
  static override summary = 'Test a subject mapping'
  static override description =
    'Prints the result of a mapping, without a server. Supported functions: wildcard, partition, split, splitfromleft, ' +
    'splitfromright, slicefromleft, slicefromright, left, right and random. Without SUBJECT it prompts for subjects, or reads ' +
    'one per line from stdin and prints one line for each, which is empty if the source does not match.'
  static override examples = [
    'nats server mappings "orders.*.*" "shop.{{partition(3,2)}}.{{wildcard(1)}}" orders.eu.17',
    'printf "orders.eu\\norders.us\\n" | nats server mappings "orders.*" "{{partition(5,1)}}"',
  ]
  static override args = {
    source: Args.string({description: 'Source subject, with wildcards'}),
    dest: Args.string({description: 'Destination subject'}),
    subject: Args.string({description: 'Subject to test'}),
  }

  /** Subjects from stdin have a line each. `mapped` is absent if the source does not match. */
  async run() {
    const {args} = await this.parse(ServerMappings)
    const source = args.source ?? (await askText('Source subject', 'SOURCE'))
    const map = subjectMapping(source, args.dest ?? (await askText('Destination', 'DEST')))

    const mapOne = (subject: string) => {
      const mapped = map(checkSubject(subject))
      if (mapped === undefined) {
        throw new CliError(`subject ${quote(subject)} does not match ${quote(source)}`, {
          kind: 'finding',
        })
      }
      return mapped
    }

    if (args.subject !== undefined) {
      const mapped = mapOne(args.subject)
      this.log(mapped)
      return {subject: args.subject, mapped}
    }

    let count = 0
    let failed = 0
    for await (const subject of canAsk() ? promptForSubjects() : linesOfStdin()) {
      count++
      let mapped: string | undefined
      try {
        mapped = mapOne(subject)
      } catch (error) {
        failed++
        this.inform((error as Error).message)
      }

      this.log(mapped)
      this.emit({subject, mapped})
      await outputBusy()
    }

    // Subjects that were typed at the prompt do not make the command fail.
    if (failed === 0 || canAsk()) return
    const exitCode = failed < count ? ExitCode.Partial : ExitCode.Failed
    throw new CliError(
      `${formatNumber(failed)} of ${formatNumber(count)} subjects could not be mapped`,
      {
        exitCode,
      },
    )
  }
}

async function* promptForSubjects(): AsyncGenerator<string> {
  for (;;) {
    const subject = await askText('Subject to test, empty to end', 'SUBJECT')
    if (subject === '') return
    yield subject
  }
}

async function* linesOfStdin(): AsyncGenerator<string> {
  for await (const lines of readLines(openStdin(), MAX_SUBJECT_LENGTH)) {
    for (const line of lines) yield line.toString().trimEnd()
  }
}
