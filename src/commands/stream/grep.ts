import {CliError, MissingArgument, UsageError} from '#core/base/errors.ts'
import {expression, PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, examples, Flags, textFlag, withGroups} from '#core/flags/flags.ts'
import {writeMessages} from '#core/jetstream/read/output.ts'
import type {Message} from '#core/message/headers.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {openSource} from '#topics/backup/stream-or-backup.ts'
import {compileMatcher, contextWindow, type GrepPlace} from '#topics/stream/grep.ts'
import {
  MessageWriter,
  messageHelpGroups,
  RANGE_CONTRADICTIONS,
  rangeFlags,
  type StoredRecord,
  toStreamMessage,
} from '#topics/stream/messages.ts'

const PLACES: GrepPlace[] = ['body', 'headers', 'subject']

type Line =
  | (StoredRecord & {
      /** With -A, -B or -C: false for the messages around a match. */
      match?: boolean
    })
  | {stream: string; count: number}

export default class StreamGrep extends NatsCommand<Line> {
  readonly impact = 'reads'
  static override summary = 'Search messages'
  static override description =
    `PATTERN is a JavaScript regular expression. By default only bodies are searched; --in selects headers (as "Name: value") and subjects. --expression selects the messages to search, and needs no PATTERN.

--json-path searches the values at that path in JSON bodies; without PATTERN, any value there matches. Examples: .order.items[0].sku, .items[*].price, .["odd name"].x, .list[-1].

A path, such as ./orders-backup, searches a backup from nats-server 2.15, without a server. A stream takes precedence over a folder of the same name.

The exit code is 1 if nothing matches.`
  static override examples = examples(
    'ORDERS "timeout|refused" --from 1h',
    'ORDERS "^Nats-Msg-Id: 17" --in headers -C 2',
    'ORDERS "^(paid|sent)$" --json-path .order.state --count',
    './orders-backup order --json',
  )
  static override args = {
    stream: Args.string({
      description: 'Stream to search, or the path of a backup folder',
      required: true,
    }),
    pattern: Args.string({description: 'Regular expression'}),
  }
  static override commonFlags = ['ignore-case', 'fixed-strings', 'subject', 'from', 'count']
  static override flags = withGroups(messageHelpGroups, {
    ...rangeFlags,
    in: Flags.string({
      options: PLACES,
      default: ['body'],
      multiple: true,
      multipleNonGreedy: true,
      summary: 'Parts of the message to search (repeatable)',
    }),
    'json-path': textFlag('PATH', 'Search the values at this path in JSON bodies'),
    'fixed-strings': Flags.boolean({char: 'F', summary: 'Treat the pattern as plain text'}),
    'ignore-case': Flags.boolean({char: 'i', summary: 'Ignore case'}),
    'invert-match': Flags.boolean({char: 'v', summary: 'Select messages that do not match'}),
    'before-context': countFlag({char: 'B', summary: 'Show this many messages before each match'}),
    'after-context': countFlag({char: 'A', summary: 'Show this many messages after each match'}),
    around: countFlag({char: 'C', summary: 'Show this many messages before and after each match'}),
    count: Flags.boolean({char: 'c', summary: 'Print only the number of matches'}),
    limit: countFlag({char: 'm', summary: 'Stop after this many matches'}),
    raw: Flags.boolean({summary: 'Print only message bodies, one per line'}),
    ...printFlags,
    expression,
  })
  static override contradictions = [RANGE_CONTRADICTIONS, PRINT_CONTRADICTIONS]

  async run() {
    const {args, flags} = await this.parse(StreamGrep)
    const {pattern} = args
    const {limit = Infinity, around = 0} = flags
    const hasPattern = pattern !== undefined || flags['json-path'] !== undefined
    if (!hasPattern && flags.expression === undefined) {
      throw new MissingArgument(
        "required argument 'pattern' not provided",
        'pass a pattern, --json-path or --expression',
      )
    }

    if (!hasPattern && flags['invert-match']) {
      throw new UsageError('--invert-match needs a pattern', 'to invert --expression, use not (…)')
    }

    const matcher = compileMatcher({
      pattern,
      fixed: flags['fixed-strings'],
      ignoreCase: flags['ignore-case'],
      invert: flags['invert-match'],
      places: flags.in as GrepPlace[],
      jsonPath: flags['json-path'],
    })

    const before = flags['before-context'] ?? around
    const after = flags['after-context'] ?? around
    const showsContext = before + after > 0
    const printing = await this.codecs.printing(flags, 'stored')
    const interrupt = flags.follow ? this.interrupt : undefined
    const sourceOptions = {
      connect: () => this.jetstream(),
      reporter: this.reporter,
      interrupt,
      select: false,
    }
    const {stream, read} = await openSource(args.stream, flags, sourceOptions)

    const {form, decoder, filter} = printing
    const writer = new MessageWriter(stream, printing)
    const {output} = writer
    const window = contextWindow(before, after, ({stored, match, gap}) => {
      if (flags.count) return
      if (gap && showsContext && form !== 'json') output.writeText('--\n')
      const extraJson = showsContext ? `,"match":${match}` : ''
      writer.write(stored, extraJson)
    })

    const searchMessage = (message: Message) =>
      decoder?.matchesSearch(message, matcher) ?? matcher(message)
    let matchCount = 0
    /** Returns true to stop reading: after the last match and the messages that follow it. */
    const onMessage: Receiver['message'] = (frame, delivery) => {
      const stored = toStreamMessage(frame, delivery)
      if (filter && !filter.matches(stored.message, delivery)) return false

      const isMatch = matchCount < limit && searchMessage(stored.message)
      if (isMatch) matchCount++
      // The network buffer is reused before a later match can request this message as context.
      if (!isMatch && before > 0) stored.message.data = Buffer.from(stored.message.data)
      window.add(stored, isMatch)
      return matchCount >= limit && window.isSettled()
    }

    // There is no `read` function if the range is known to be empty.
    if (read && limit > 0) await writeMessages(output, onMessage, read, {follow: flags.follow})

    if (flags.count) {
      output.writeText(
        form === 'json' ? `${JSON.stringify({stream, count: matchCount})}\n` : `${matchCount}\n`,
      )
    }

    await output.end()
    // These warn of fields that no message had, and fail if bodies could not be decoded.
    filter?.finish()
    decoder?.finish()
    if (matchCount === 0 && !interrupt?.aborted) {
      throw new CliError(`no messages in ${stream} match`)
    }
  }
}
