import {MissingArgument, UsageError} from '#core/base/errors.ts'
import {expression, printFlags} from '#core/codecs/flags.ts'
import {ageFlag} from '#core/flags/age.ts'
import {
  countFlag,
  durationFlag,
  emptyMeansNotGiven,
  Flags,
  type FlagValues,
  sequenceFlag,
  splitList,
  textFlag,
  withDefaultsInHelp,
  withGroups,
} from '#core/flags/flags.ts'
import {atMostOne, type Contradictions} from '#core/flags/usage.ts'
import {splitCommand} from '#core/message/program.ts'
import {checkQueue, checkSubject} from '#core/message/subject.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import {COMMAND_CONTRADICTIONS, commandFlags, readCommand} from './command-flags.ts'

/** Flags that say where in a stream to start. */
const startFlags = {
  all: Flags.boolean({summary: 'Start with the first message of the stream'}),
  last: Flags.boolean({summary: 'Start with the last message'}),
  'last-per-subject': Flags.boolean({summary: 'Start with the last message of each subject'}),
  new: Flags.boolean({summary: 'Only new messages'}),
  since: ageFlag({summary: 'Start with messages stored this long ago'}),
  'start-sequence': sequenceFlag({summary: 'Start at this sequence'}),
}

const declaredFlags = {
  queue: Flags.string({
    ...emptyMeansNotGiven,
    helpValue: 'NAME',
    summary: 'Queue group to share messages with',
  }),
  count: countFlag({summary: 'Stop after this number of messages'}),
  wait: durationFlag({summary: 'Stop if no message arrives for this long'}),
  expect: countFlag({
    summary: 'Stop after this number of messages, and exit with 6 if fewer arrive',
  }),
  trigger: textFlag('COMMAND', 'Run this shell command once the server has the subscription'),
  'ignore-subject': Flags.string({
    char: 'I',
    helpValue: 'SUBJECTS',
    multiple: true,
    multipleNonGreedy: true,
    summary:
      'Ignore messages on these subjects, separated by commas (wildcards allowed, repeatable)',
  }),
  expression,
  inbox: Flags.boolean({char: 'i', summary: 'Subscribe to a new inbox subject'}),
  'match-replies': Flags.boolean({summary: 'Also show replies to received requests'}),
  raw: Flags.boolean({char: 'r', summary: 'Print only the bodies, each followed by a newline'}),
  ...printFlags,
  'headers-only': Flags.boolean({summary: 'Omit bodies'}),
  'subjects-only': Flags.boolean({summary: 'Omit bodies and headers'}),
  timestamp: Flags.boolean({
    char: 't',
    summary: 'Show when each message was received, or stored in its stream',
  }),
  'delta-time': Flags.boolean({
    char: 'd',
    summary: 'Show the time since the start, or the age of a message of a stream',
  }),
  translate: textFlag(
    'COMMAND',
    'Pass each body through a program (no shell); the subject is {{Subject}} in its arguments, and NATS_REQUEST_SUBJECT',
  ),
  dump: textFlag(
    'DIRECTORY',
    'Write each message to a JSON file in this folder; - writes to stdout, separated by NUL',
  ),
  backup: textFlag(
    'DIRECTORY',
    'Store the messages as a stream backup in this folder, which is written when the command ends',
  ),
  'report-subjects': Flags.boolean({summary: 'Count messages and bytes by subject'}),
  'report-subscriptions': Flags.boolean({summary: 'Count messages and bytes by subscription'}),
  'report-top': countFlag({summary: 'Number of subjects in a report'}),
  graph: Flags.boolean({summary: 'Plot the message rate in the terminal'}),
  stream: textFlag('NAME', 'Read this stream'),
  ...startFlags,
  'terminate-at-end': Flags.boolean({
    char: 'T',
    summary:
      'Stop at the current last message of the stream; with --durable, when the consumer has no more',
  }),
  direct: Flags.boolean({
    summary: 'Read without a consumer, from any replica (the stream must allow direct gets)',
  }),
  durable: textFlag(
    'NAME',
    'Receive from this durable consumer of --stream, which is created if it does not exist',
  ),
  ack: Flags.boolean({
    allowNo: true,
    summary: 'Acknowledge the messages of a consumer (the default with --durable)',
  }),
  ...commandFlags,
}

const GROUPS = {
  'Choosing messages': ['queue', 'ignore-subject', 'expression', 'inbox', 'match-replies'],
  'Stopping and testing': ['count', 'wait', 'expect', 'trigger'],
  'Showing messages': ['raw', 'format', 'headers-only', 'subjects-only', 'timestamp', 'delta-time'],
  'Reading a stream': [
    'stream',
    'all',
    'last',
    'last-per-subject',
    'new',
    'since',
    'start-sequence',
    'terminate-at-end',
    'direct',
  ],
  'Processing messages': ['durable', 'ack', 'command', 'nak-delay', 'drain-timeout'],
  'Decoding bodies': ['decode', 'schema', 'import-path', 'emit-defaults', 'translate'],
  'Saving messages': ['dump', 'backup'],
  'Counting messages': ['report-subjects', 'report-subscriptions', 'report-top', 'graph'],
}

export const subscribeFlags = withGroups(
  GROUPS,
  withDefaultsInHelp(declaredFlags, {'report-top': '10'}),
)

export type SubscribeFlags = FlagValues<typeof declaredFlags> & {json?: boolean}

export const START_FLAGS = Object.keys(startFlags) as (keyof typeof startFlags)[]

/** Flags that read a stream. */
const STREAM_FLAGS = [...START_FLAGS, 'stream', 'durable', 'direct'] as const

/** Flags that count messages instead of showing them. */
const COUNTING_FLAGS = ['report-subjects', 'report-subscriptions', 'graph'] as const

const isAnyGiven = (flags: SubscribeFlags, names: readonly (keyof SubscribeFlags)[]): boolean =>
  names.some((name) => flags[name] !== undefined && flags[name] !== false)

export const readsStream = (flags: SubscribeFlags): boolean => isAnyGiven(flags, STREAM_FLAGS)

export const onlyCountsMessages = (flags: SubscribeFlags): boolean =>
  isAnyGiven(flags, COUNTING_FLAGS)

/** The kind of the messages, which determines the functions that --format offers. */
export function printedKind(flags: SubscribeFlags) {
  if (flags.durable !== undefined) return 'delivered'
  return readsStream(flags) ? 'stored' : 'message'
}

/**
 * Whether the context's default for --decode does not apply, because bodies are not printed or are
 * passed to a program.
 */
export const skipsDecoding = (flags: SubscribeFlags): boolean =>
  onlyCountsMessages(flags) ||
  isAnyGiven(flags, ['dump', 'backup', 'headers-only', 'subjects-only', 'translate', 'command'])

/** Whether messages may have to be acknowledged once they are written. */
export function mayAcknowledge(flags: SubscribeFlags): boolean {
  // With --command, the exit code of the program decides on each acknowledgement.
  if (flags.command !== undefined) return false
  const isDefault = flags.durable !== undefined && !onlyCountsMessages(flags)
  return flags.ack ?? isDefault
}

const CONTRADICTIONS_BY_FLAG: Contradictions<SubscribeFlags> = {
  // --json prints one object per message, or one for a report.
  json: ['raw', 'dump', 'graph'],
  // With --dump, --raw changes nothing, and is allowed as in the Go client.
  raw: ['headers-only', 'subjects-only', ...COUNTING_FLAGS, 'timestamp', 'delta-time'],
  timestamp: ['delta-time', 'dump', ...COUNTING_FLAGS],
  'delta-time': ['dump', ...COUNTING_FLAGS],
  translate: ['headers-only', 'subjects-only', ...COUNTING_FLAGS],
  format: [
    'json',
    'raw',
    'timestamp',
    'delta-time',
    'dump',
    'headers-only',
    'subjects-only',
    ...COUNTING_FLAGS,
  ],
  decode: ['translate', 'dump', 'headers-only', 'subjects-only', ...COUNTING_FLAGS],
  schema: ['translate', 'dump', 'headers-only', 'subjects-only', ...COUNTING_FLAGS],
  // A backup has the messages as they were published.
  backup: [
    'raw',
    'format',
    'timestamp',
    'delta-time',
    'translate',
    'decode',
    'schema',
    'match-replies',
  ],
  'match-replies': [...COUNTING_FLAGS, ...STREAM_FLAGS],
  // Stored messages have no reply subject and are not shared with a queue group.
  queue: STREAM_FLAGS,
  inbox: STREAM_FLAGS,
  // The end is set before the trigger runs.
  'terminate-at-end': ['trigger'],
  new: ['terminate-at-end'],
  command: [
    ...COMMAND_CONTRADICTIONS,
    'translate',
    'dump',
    'backup',
    'headers-only',
    'subjects-only',
    'timestamp',
    'delta-time',
    ...COUNTING_FLAGS,
  ],
  // Ignored messages would never be acknowledged.
  durable: ['ignore-subject', 'expression'],
  // A message that is only counted must not be acknowledged.
  ack: [...COUNTING_FLAGS, 'direct', 'expression'],
  // A filter on bodies needs them, and replies belong to their requests.
  expression: ['headers-only', 'subjects-only', 'match-replies'],
}

export const contradictions = [
  CONTRADICTIONS_BY_FLAG,
  atMostOne(['dump', 'backup', 'headers-only', 'subjects-only', ...COUNTING_FLAGS]),
  atMostOne(START_FLAGS),
]

export const listIgnoredSubjects = ({'ignore-subject': values}: SubscribeFlags): string[] =>
  values ? splitList('--ignore-subject', values) : []

/**
 * Checks the command line before connecting.
 *
 * @throws UsageError
 */
export function checkSubscribeFlags(subjects: string[], flags: SubscribeFlags): void {
  for (const subject of subjects) checkSubject(subject, 'subject', {wildcards: true})
  for (const subject of listIgnoredSubjects(flags)) {
    checkSubject(subject, '--ignore-subject:', {wildcards: true})
  }

  if (flags.queue !== undefined) checkQueue(flags.queue)
  // These two parsers are called only for their errors.
  if (flags.translate !== undefined) splitCommand(flags.translate, '--translate')
  readCommand(flags)
  checkExpect(flags)
  checkStreamFlags(subjects, flags)
  const [firstSubject] = subjects
  if (firstSubject === undefined && !flags.inbox && flags.stream === undefined) {
    throw new MissingArgument('no subject given', 'give one or more subjects, or --inbox')
  }
  if (firstSubject !== undefined && flags.inbox) {
    throw new UsageError(
      `--inbox and the subject ${JSON.stringify(firstSubject)} contradict each other`,
      'give one of them',
    )
  }
  if (flags['report-top'] === 0) {
    throw new UsageError('--report-top must be at least 1')
  }
  if (flags.graph && !isOutputTerminal()) throw new UsageError('--graph needs a terminal')
}

function checkExpect({expect, count}: SubscribeFlags): void {
  if (expect === 0) throw new UsageError('--expect must be at least 1')
  if (expect && count && count < expect) {
    throw new UsageError(
      `--count ${count} must not be less than --expect ${expect}`,
      'raise --count',
    )
  }
}

function checkStreamFlags(subjects: string[], flags: SubscribeFlags): void {
  const {ack, durable, direct, stream} = flags
  if (durable !== undefined && subjects.length > 0) {
    throw new UsageError(
      'cannot specify both subjects and --durable: the consumer has its own filter',
      'leave out the subjects',
    )
  }
  if (durable !== undefined && stream === undefined) {
    throw new UsageError('--durable needs a stream', 'add --stream')
  }
  if (flags.command !== undefined && durable === undefined) {
    throw new UsageError('--command needs a consumer', 'add --stream and --durable')
  }
  if (ack && flags.backup !== undefined && durable === undefined) {
    throw new UsageError(
      '--ack with --backup needs --durable',
      'name the consumer with --stream and --durable, or omit --ack',
    )
  }
  if (direct && durable !== undefined) {
    throw new UsageError(
      'cannot use direct get when a durable name is supplied',
      'omit --direct or --durable',
    )
  }
  if (direct && subjects.length > 1) {
    throw new UsageError(
      '--direct can only read one subject',
      'leave out --direct, or use a wildcard',
    )
  }
  if (flags['start-sequence'] === 0) throw new UsageError('--start-sequence must be at least 1')
}
