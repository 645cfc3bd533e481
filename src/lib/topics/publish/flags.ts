import {followsGoClient} from '#core/base/compat.ts'
import {MissingArgument, UsageError} from '#core/base/errors.ts'
import {toRfc3339} from '#core/base/units.ts'
import {
  durationFlag,
  emptyMeansNotGiven,
  Flags,
  type FlagValues,
  header,
  numberFlag,
  positiveDuration,
  readLimit,
  textFlag,
  withGroups,
} from '#core/flags/flags.ts'
import type {RedundantFlags} from '#core/flags/redundant.ts'
import type {Contradictions} from '#core/flags/usage.ts'
import type {NumberedOutgoing} from '#core/message/composer.ts'
import {encodeFlags} from '#core/message/encoding.ts'
import {type HeaderList, parseHeaders} from '#core/message/headers.ts'
import {readsStdin} from '#core/message/stdin.ts'
import {checkSubject} from '#core/message/subject.ts'
import {goDuration} from '#core/output/human.ts'

/**
 * Flags for messages that a stream publishes later or repeatedly (ADR-51). Durations are in
 * milliseconds.
 */
const scheduleFlags = {
  'schedule-at': textFlag('TIME', 'Have the stream publish the message at this time'),
  'schedule-after': positiveDuration({
    summary: 'Have the stream publish the message after this time',
  }),
  'schedule-every': positiveDuration({
    summary: 'Have the stream publish the message at this interval (server 2.14 or newer)',
  }),
  'schedule-cron': textFlag(
    'CRON',
    'Have the stream publish the message on this cron schedule (six fields, seconds first)',
  ),
  'schedule-dest': textFlag('SUBJECT', 'Subject that the scheduled message is published to'),
  'schedule-source': textFlag(
    'SUBJECT',
    'Publish the last message of this subject in place of the body',
  ),
  'schedule-ttl': positiveDuration({summary: 'Maximum age of the published message'}),
}

export type ScheduleFlags = FlagValues<typeof scheduleFlags>

const SCHEDULE_FLAG_NAMES = Object.keys(scheduleFlags) as (keyof ScheduleFlags)[]
const TIMING_FLAG_NAMES = [
  'schedule-at',
  'schedule-after',
  'schedule-every',
  'schedule-cron',
] as const

const isScheduled = (flags: ScheduleFlags): boolean =>
  SCHEDULE_FLAG_NAMES.some((name) => flags[name] !== undefined)

/** With one of these headers, the user has decided what a schedule may replace. */
const UNGUARDED_HEADERS = /^Nats-(Rollup|Batch-Id|Expected-Last-.*)$/

/**
 * Whether a message is a schedule that must not delete other messages (see `ScheduleGuard`). The
 * Go client publishes the header Nats-Schedule without a check.
 *
 * @param userHeaders its headers before the flags add their own
 */
export function isGuardedSchedule(userHeaders: HeaderList = [], flags: ScheduleFlags): boolean {
  if (userHeaders.some(([name]) => UNGUARDED_HEADERS.test(name))) return false
  const hasHeader = userHeaders.some(([name]) => name === 'Nats-Schedule')
  return hasHeader ? !followsGoClient() : isScheduled(flags)
}

/** Whether the command line may publish a guarded schedule, which needs an acknowledgement. */
export const needsScheduleGuard = (flags: PublishFlags): boolean =>
  isScheduled(flags) || isGuardedSchedule(parseHeaders(flags.header), flags)

/** @param userHeaders those of -H, which can give the timing and the target in place of flags */
function checkSchedule(flags: ScheduleFlags, userHeaders: HeaderList): void {
  // The text of the Go client, which scripts may match.
  if (
    flags['schedule-every'] !== undefined &&
    (flags['schedule-at'] ?? flags['schedule-after']) !== undefined
  ) {
    throw new UsageError('--schedule-every may not be used with --schedule-at or --schedule-after')
  }

  for (const name of ['schedule-dest', 'schedule-source'] as const) {
    if (flags[name] !== undefined) checkSubject(flags[name], `--${name}`)
  }

  if (!isScheduled(flags)) return

  // Only the names of the headers matter here, so the current time does not.
  const headers = withSchedule(userHeaders, flags, 0)
  const has = (header: string) => headers.some(([name]) => name === header)
  const givenFlag = SCHEDULE_FLAG_NAMES.find((name) => flags[name] !== undefined)
  if (!has('Nats-Schedule')) {
    throw new UsageError(
      `--${givenFlag} needs a time`,
      `add one of ${TIMING_FLAG_NAMES.map((name) => `--${name}`).join(', ')}`,
    )
  }
  if (!has('Nats-Schedule-Target')) {
    throw new UsageError(
      `--${givenFlag} needs a subject to publish to`,
      'add --schedule-dest SUBJECT',
    )
  }
}

/**
 * Adds the headers for the --schedule-… flags, which replace those with the same name. A subject
 * can have only one schedule, so a rollup is added too, unless the headers have one.
 *
 * @param now milliseconds since the epoch
 */
export function withSchedule(
  headers: HeaderList = [],
  flags: ScheduleFlags,
  now: number,
): HeaderList {
  if (!isScheduled(flags)) return headers

  const {'schedule-dest': dest, 'schedule-source': source, 'schedule-ttl': ttl} = flags
  const fromFlags = Object.entries({
    'Nats-Schedule': formatTiming(flags, now),
    'Nats-Schedule-Target': dest,
    'Nats-Schedule-Source': source,
    'Nats-Schedule-TTL': ttl === undefined ? undefined : goDuration(ttl),
    'Nats-Rollup': headers.some(([name]) => name === 'Nats-Rollup') ? undefined : 'sub',
  }).filter((header): header is [string, string] => header[1] !== undefined)
  return [
    ...headers.filter(([name]) => !fromFlags.some(([newName]) => newName === name)),
    ...fromFlags,
  ]
}

/** The value of the header Nats-Schedule; undefined if no flag says when to publish. */
function formatTiming(flags: ScheduleFlags, now: number): string | undefined {
  const {
    'schedule-at': at,
    'schedule-after': after,
    'schedule-every': every,
    'schedule-cron': cron,
  } = flags
  if (after !== undefined) return `@at ${new Date(now + after).toISOString().replace('.000', '')}`
  if (every !== undefined) return `@every ${goDuration(every)}`
  if (at === undefined) return cron

  const time = toRfc3339(at)
  if (!time) {
    throw new UsageError(
      `--schedule-at: ${JSON.stringify(at)} is not a time`,
      'write it as 2030-01-31T15:04:05Z',
    )
  }

  return `@at ${time}`
}

const factorFlag = numberFlag('FACTOR', 'a factor; give for example 1x, 2x or 0.5x', (text) => {
  const value = /^\d+(\.\d+)?x?$/.test(text) ? Number.parseFloat(text) : 0
  return value > 0 ? value : undefined
})

/** -1 becomes Infinity. */
const copiesFlag = numberFlag(
  'COUNT',
  'a count; give a whole number from 0 up, for example 1000 or 10k, or -1 for no limit',
  (text) => {
    const value = readLimit(-1)(text)
    if (typeof value !== 'number') return undefined
    return value === -1 ? Infinity : value
  },
)

/** Maximum number of messages that are logged one by one. */
export const MAX_LOGGED_MESSAGES = 20

const GROUPS = {
  'Headers and bodies': ['header', 'reply', 'templates', 'encode', 'schema', 'import-path'],
  'Sending many messages': ['count', 'sleep', 'jitter', 'pace', 'quiet'],
  'Publishing to a stream': ['jetstream', 'keep-going', 'atomic'],
  'Reading stdin': ['send-on', 'ndjson', 'force-stdin'],
  Scheduling: [
    'schedule-at',
    'schedule-after',
    'schedule-every',
    'schedule-cron',
    'schedule-dest',
    'schedule-source',
    'schedule-ttl',
  ],
}

export const publishFlags = withGroups(GROUPS, {
  reply: Flags.string({
    ...emptyMeansNotGiven,
    helpValue: 'SUBJECT',
    summary: 'Reply subject of the messages',
  }),
  header,
  count: copiesFlag({
    summary: 'Publish each message this many times; -1 until interrupted',
    default: 1,
  }),
  sleep: durationFlag({summary: 'Wait this long between messages'}),
  jitter: durationFlag({summary: 'Maximum random delay to add to each wait between messages'}),
  pace: factorFlag({
    summary:
      'With --ndjson: keep the timing of the records; 1x is the original pace, 2x twice as fast',
  }),
  'send-on': Flags.string({
    options: ['newline', 'eof'],
    default: 'eof',
    summary: 'Send stdin as one message (eof), or one message per line (newline)',
  }),
  ndjson: Flags.boolean({
    summary:
      'Publish records from stdin, as printed with --json by subscribe, stream and kv commands',
  }),
  ...encodeFlags,
  'force-stdin': Flags.boolean({summary: 'Read the body from stdin even if an argument is given'}),
  templates: Flags.boolean({
    allowNo: true,
    summary:
      'Render templates in stdin too, except with --ndjson; --no-templates disables them everywhere',
  }),
  quiet: Flags.boolean({char: 'q', summary: 'Print only errors'}),
  jetstream: Flags.boolean({char: 'J', summary: 'Wait until a stream has stored each message'}),
  'keep-going': Flags.boolean({
    summary: 'With --jetstream: continue if a message is not stored, and list failures at the end',
  }),
  atomic: Flags.boolean({
    summary: 'Store the messages of stdin as one atomic batch (server 2.12 or newer)',
  }),
  ...scheduleFlags,
})

export type PublishFlags = FlagValues<typeof publishFlags> & {count: number}

export const contradictions: Contradictions<PublishFlags> = {
  // Other contradictions of --schedule-every are in checkSchedule, with the text of the Go client.
  'schedule-at': ['schedule-after', 'schedule-cron'],
  'schedule-after': ['schedule-cron'],
  'schedule-every': ['schedule-cron'],
  // The stream replies to the publisher.
  reply: ['jetstream', 'atomic', ...SCHEDULE_FLAG_NAMES],
  // A batch is sent at once, and stored as a whole or not at all.
  atomic: ['keep-going', 'pace'],
  sleep: ['pace'],
  jitter: ['pace'],
}

export const redundantFlags: RedundantFlags[] = [
  {flags: ['sleep', 'jitter'], beside: ['atomic'], why: 'a batch is sent at once'},
]

export const usesJetStream = (flags: PublishFlags): boolean =>
  Boolean(flags.jetstream || flags.atomic || needsScheduleGuard(flags))

/**
 * Checks the command line before connecting.
 *
 * @throws UsageError
 */
export function checkPublish(args: {subject?: string; body?: string}, flags: PublishFlags): void {
  if (args.subject === undefined && !flags.ndjson) {
    throw new MissingArgument("required argument 'subject' not provided")
  }
  if (args.body !== undefined && flags.ndjson) {
    throw new UsageError(
      'a body and --ndjson contradict each other',
      'omit the body: the records on stdin contain the bodies',
    )
  }
  if (flags.pace !== undefined && !flags.ndjson) {
    throw new UsageError('--pace needs --ndjson', '--pace uses the timestamps of the records')
  }

  if (flags.reply !== undefined) checkSubject(flags.reply, '--reply')
  checkSchedule(flags, parseHeaders(flags.header))

  const hasSeveralBodies =
    flags.ndjson || (flags['send-on'] === 'newline' && readsStdin(args.body, flags['force-stdin']))
  if (flags.atomic && !hasSeveralBodies) {
    throw new UsageError(
      'atomic batch publishing requires JetStream and STDIN with --send-on=newline',
      `pipe the messages to stdin${args.body === undefined ? '' : ' instead of giving a body'}, with --send-on newline or --ndjson`,
    )
  }
  if (flags.count === Infinity && hasSeveralBodies) {
    throw new UsageError(
      '--count=-1 would repeat the first message of stdin forever',
      'without --count, messages are published until stdin ends',
    )
  }
  if (flags['keep-going'] && !usesJetStream(flags)) {
    throw new UsageError(
      '--keep-going needs --jetstream: without it the server does not report rejected messages',
    )
  }
  if (flags.count === Infinity && flags['keep-going'] && !flags.sleep && !flags.jitter) {
    throw new UsageError(
      '--count=-1 with --keep-going needs --sleep',
      'without a pause, the list of refused messages could fill the memory',
    )
  }
}

export type Pacing = {sleep?: number; jitter?: number; pace?: number}

/** Whether --sleep or --jitter is given, even as 0. Each message is then confirmed by itself. */
export const hasPauses = ({sleep, jitter}: Pacing): boolean =>
  sleep !== undefined || jitter !== undefined

/**
 * Returns the milliseconds to wait before a message, for --sleep, --jitter and --pace. To be called
 * once per message.
 */
export function createPacer({
  sleep = 0,
  jitter = 0,
  pace,
}: Pacing): (message: NumberedOutgoing) => number {
  if (!sleep && !jitter && !pace) return () => 0

  // With --pace, each message follows the first one as its record did, but `pace` times as fast.
  let first: {recordedAt: number; sentAt: number} | undefined
  return ({time: recordedAt = 0}) => {
    const now = performance.now()
    if (!first) {
      first = {recordedAt, sentAt: now}
      return 0
    }
    if (pace) return (recordedAt - first.recordedAt) / pace - (now - first.sentAt)
    return sleep + Math.random() * jitter
  }
}
