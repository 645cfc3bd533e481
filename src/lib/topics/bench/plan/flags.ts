// The flags of benchmarks. A name that ends in `Flag` is one flag, or a function that creates one.
// A name that ends in `Flags` is a group, from which each kind puts its own flags together.

import type {Interfaces} from '@oclif/core'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {parseBytes, parseCount, parseDecimal} from '#core/base/units.ts'
import {
  Args,
  bytesFlag,
  countFlag,
  durationFlag,
  durationNsFlag,
  Flags,
  type FlagValues,
  force,
  header,
  lossFlags,
  numberFlag,
  repeatable,
  textFlag,
  withDefaultsInHelp,
  withGroups,
} from '#core/flags/flags.ts'
import {readNamedBytes} from '#core/os/files.ts'
import {MAX_SUBJECTS} from './subjects.ts'

/** The maximum of `--clients` and `--subscribers`. */
export const MAX_CLIENTS = 10_000
/** The highest max_payload of a server, in bytes. */
export const MAX_PAYLOAD = 64 * 1024 * 1024
const MAX_RATE = 1e12
const MAX_RUNS = 1000
const MAX_BATCH = 100_000
const MAX_REPLICAS = 5
const MAX_HISTORY = 64

/** Undefined for text that is invalid, or not from 1 to `max`. */
const parseFromOneUpTo = (
  text: string,
  read: typeof parseCount,
  max: number,
): number | undefined => {
  const value = Number(read(text) ?? 0)
  return value >= 1 && value <= max ? value : undefined
}

/**
 * A flag with a whole number from 1.
 *
 * @param what such as `a number of clients`
 */
export const positiveCount = (
  what: string,
  summary: string,
  max = Number.MAX_SAFE_INTEGER,
  helpValue = 'COUNT',
) =>
  numberFlag(
    helpValue,
    `${what}; give a whole number from 1 to ${max}${max >= 10_000 ? ', for example 1000 or 10k' : ''}`,
    (text) => parseFromOneUpTo(text, parseCount, max),
  )({summary})

const defineSizeFlag = (examples: string, max: number) =>
  numberFlag('BYTES', `a size; give a number of bytes from 1 up, for example ${examples}`, (text) =>
    parseFromOneUpTo(text, parseBytes, max),
  )
export const sizeFlag = defineSizeFlag('128, 1KiB or 64k', MAX_PAYLOAD)
export const objectSizeFlag = defineSizeFlag('1MiB or 64k', Number.MAX_SAFE_INTEGER)

export const rateFlag = numberFlag(
  'RATE',
  'a rate; give messages per second, for example 500 or 10k',
  (text) => {
    const rate = parseDecimal(text) ?? Infinity
    return rate <= MAX_RATE ? rate : undefined
  },
)

const choiceFlag = (options: string[], summary: string) => Flags.string({options, summary})

/** For a coordinator, which runs its clients on agents. */
export const agentFlags = {
  agents: textFlag(
    'N|HOST,…',
    'Run the clients on this many agents, or on agents with these names',
  ),
  'control-context': textFlag('NAME', 'Context for the control connection to the agents'),
}

/** For an agent: the limits of the benchmarks that it accepts. */
export const limitFlags = {
  'max-clients': positiveCount(
    'a number of clients',
    'Maximum number of clients on this agent',
    MAX_CLIENTS,
  ),
  'max-rate': positiveCount(
    'a rate',
    'Maximum messages per second from this agent; refuses benchmarks without --rate',
    Number.MAX_SAFE_INTEGER,
    'RATE',
  ),
  subjects: repeatable(
    'PATTERN',
    'Allow these subjects, also for streams and buckets (default bench.> and the default stream and buckets)',
    {isOneSubject: true},
  ),
}

export const createAssertFlag = (summary: string) =>
  Flags.string({helpValue: 'ASSERTION', multiple: true, multipleNonGreedy: true, summary})

export const assertFlag = createAssertFlag(
  'Exit with 10 unless this is true, for example "p99 < 20ms" (repeatable); see `bench compare`',
)

/**
 * Benchmarks that cannot search also have --find-rate, hidden, so that their error can name the
 * benchmark to use.
 */
export const findRateFlags = ({hidden}: {hidden: boolean}) => ({
  'find-rate': Flags.boolean({
    hidden,
    summary:
      'Find the highest rate that meets --assert, up to --rate, in steps of --duration (3s); purges a stream that a benchmark created',
  }),
})

const commonFlags = {
  assert: assertFlag,
  clients: positiveCount(
    'a number of clients',
    'Number of clients, each with its own connection',
    MAX_CLIENTS,
  ),
  msgs: positiveCount('a number of messages', 'Number of messages, over all clients'),
  duration: durationFlag({summary: 'Stop after this time; --msgs then has no default'}),
  warmup: durationFlag({summary: 'Run for this long before measuring'}),
  repeat: positiveCount(
    'a number of runs',
    'Number of runs; shows each run and the median',
    MAX_RUNS,
  ),
  'idle-timeout': durationFlag({summary: 'Stop when nothing happens for this long'}),
  progress: Flags.boolean({allowNo: true, summary: 'Show progress in a terminal'}),
  csv: textFlag('FILE', 'Save the figures of each client as CSV'),
  hgrm: textFlag('FILE', 'Save the latency distribution (HdrHistogram)'),
  html: textFlag('FILE', 'Save a report with charts as a single HTML page'),
  ...agentFlags,
}
export const randomPayloadFlags = {
  'random-payload': Flags.boolean({
    summary: 'Send random bytes, which do not compress, instead of zeros',
  }),
}
export const messageSizeFlags = {size: sizeFlag({summary: 'Message size'}), ...randomPayloadFlags}
export const expectedSizeFlags = {
  size: sizeFlag({summary: 'Expected size of a message; other sizes are reported'}),
}
export const payloadFlags = {
  ...messageSizeFlags,
  payload: textFlag('FILE', 'Use this file as the body of each message'),
  header,
  // --force and --dry-run: a stream can store these messages, and delete older ones for them.
  ...lossFlags,
  force,
}
export const multisubjectFlag = Flags.boolean({
  summary: 'Use many subjects: SUBJECT.000, SUBJECT.001 and so on',
})
export const multisubjectFlags = {
  multisubject: multisubjectFlag,
  multisubjectmax: positiveCount('a number of subjects', 'Number of subjects', MAX_SUBJECTS),
  multisubjectrandomize: Flags.boolean({summary: 'Use the subjects in random order'}),
}
export const throughputFlags = {
  throughput: rateFlag({
    aliases: ['rate'],
    summary: 'Messages per second over all clients, sent on schedule (also --rate); 0 for no limit',
  }),
}
export const sleepFlags = {sleep: durationFlag({summary: 'Time between two messages of a client'})}
export const batchSleepFlags = {
  sleep: durationFlag({summary: 'Time between two batches of a client'}),
}
export const publishFlags = {
  ...payloadFlags,
  ...multisubjectFlags,
  ...throughputFlags,
  ...sleepFlags,
}

const purgeFlags = (what: string) => ({
  purge: Flags.boolean({summary: `Purge the ${what} first; asks unless a benchmark created it`}),
  ...lossFlags,
})
export const streamNameFlags = {stream: textFlag('STREAM', 'Stream to use')}
const storageFlag = choiceFlag(
  ['memory', 'file'],
  'Storage; the stream or bucket of an earlier benchmark is replaced if it differs',
)
const replicasFlag = (what: string) =>
  positiveCount('a number of replicas', `Replicas of a new ${what}`, MAX_REPLICAS)
const newStreamFlags = {
  create: Flags.boolean({summary: 'Create the stream, or update one that a benchmark created'}),
  storage: storageFlag,
  replicas: replicasFlag('stream'),
  maxbytes: bytesFlag({summary: 'Maximum size of a new stream'}),
  dedup: Flags.boolean({summary: 'Add a unique message ID for deduplication'}),
  dedupwindow: durationNsFlag({summary: 'Duplicate window of a new stream'}),
  persistasync: Flags.boolean({summary: 'Let a new stream acknowledge before writing to disk'}),
}
export const streamPublishFlags = {
  ...publishFlags,
  ...streamNameFlags,
  ...purgeFlags('stream'),
  ...newStreamFlags,
}
export const streamReadFlags = {...streamNameFlags, ...purgeFlags('stream')}
export const batchFlags = (summary: string) => ({
  batch: positiveCount('a batch', summary, MAX_BATCH),
})

export const filterFlags = {
  filter: repeatable('SUBJECT', 'Only messages on this subject (wildcards allowed)', {
    isOneSubject: true,
  }),
}
export const consumerFlags = {
  ...filterFlags,
  consumer: textFlag(
    'CONSUMER',
    'Existing consumer to use; the default one is created and deleted',
  ),
  acks: choiceFlag(['explicit', 'none', 'all'], 'Acknowledgement policy'),
  doubleack: Flags.boolean({
    allowNo: true,
    summary: 'Take the next message only when the server has confirmed the acknowledgement',
  }),
}

const bucketNameFlags = {bucket: textFlag('BUCKET', 'Bucket to use')}
const newBucketFlags = {
  storage: storageFlag,
  replicas: replicasFlag('bucket'),
  maxbytes: bytesFlag({summary: 'Maximum size of a new bucket'}),
}
export const kvBucketAndKeyFlags = {
  ...bucketNameFlags,
  randomize: countFlag({
    summary:
      'Choose keys at random from this many, the same ones in every run; 0 uses them in order',
  }),
}
export const newKvBucketFlags = {
  ...newBucketFlags,
  history: positiveCount(
    'a number of revisions',
    'Revisions that a new bucket keeps of each key',
    MAX_HISTORY,
  ),
  ...purgeFlags('bucket'),
}
export const objectCountAndBucketFlags = {
  msgs: positiveCount('a number of objects', 'Number of objects, over all clients'),
  ...bucketNameFlags,
}
export const objectPutFlags = {
  ...newBucketFlags,
  size: objectSizeFlag({summary: 'Size of an object'}),
  ...randomPayloadFlags,
  'chunk-size': sizeFlag({summary: 'Size of the chunks of an object'}),
  ...lossFlags,
}

/**
 * The defaults that the help shows. They set no flag: `createPlan` and the `settings` of the kinds
 * apply the real ones, so change both.
 */
const DEFAULTS_IN_HELP: {[flag: string]: string | undefined} = {
  clients: '1',
  msgs: '100000',
  repeat: '1',
  'idle-timeout': '30s',
  progress: 'true',
  subscribers: '1',
  size: '128B',
  throughput: '0',
  sleep: '0s',
  multisubjectmax: '100000',
  batch: '500',
  stream: 'benchstream',
  storage: 'file',
  replicas: '1',
  maxbytes: '1GB',
  'max-outstanding-acks': '1',
  consumer: 'nats-bench',
  acks: 'explicit',
  bucket: 'benchbucket',
  randomize: '0',
  history: '1',
}

const HELP_GROUPS = {
  Load: [
    'clients',
    'subscribers',
    'msgs',
    'duration',
    'throughput',
    'sleep',
    'batch',
    'max-outstanding-acks',
  ],
  Messages: [
    'size',
    'payload',
    'random-payload',
    'header',
    'chunk-size',
    'request',
    'multisubject',
    'multisubjectmax',
    'multisubjectrandomize',
    'randomize',
  ],
  'Stream or bucket': [
    'stream',
    'bucket',
    'create',
    'purge',
    'storage',
    'replicas',
    'maxbytes',
    'history',
    'dedup',
    'dedupwindow',
    'persistasync',
  ],
  Reading: ['filter', 'consumer', 'acks', 'doubleack'],
  Measuring: ['find-rate', 'assert', 'warmup', 'repeat', 'idle-timeout'],
  Reports: ['progress', 'csv', 'hgrm', 'html'],
  'Using several machines': ['agents', 'control-context'],
}

/** Flags for the machine that reports the result. Jobs of a plan file do not have them. */
const REPORT_FLAGS = [
  'progress',
  'csv',
  'hgrm',
  'html',
  'force',
  'dry-run',
  'agents',
  'control-context',
]

/** The flags of a kind that jobs in plan files have, too. */
export const jobFlags = (flags: Interfaces.FlagInput): Interfaces.FlagInput =>
  Object.fromEntries(Object.entries(flags).filter(([name]) => !REPORT_FLAGS.includes(name)))

/**
 * All flags of a kind: the common ones, and its own. Without a rate, --find-rate is hidden.
 *
 * @param defaultsInHelp values that differ from DEFAULTS_IN_HELP; undefined shows no default
 */
export function createBenchFlags(
  flagsOfKind: Interfaces.FlagInput,
  {defaultsInHelp}: {defaultsInHelp?: typeof DEFAULTS_IN_HELP} = {},
): Interfaces.FlagInput {
  const hasRate = 'throughput' in flagsOfKind
  const flags = withGroups(HELP_GROUPS, {
    ...commonFlags,
    ...findRateFlags({hidden: !hasRate}),
    ...flagsOfKind,
  })
  const shownDefaults = Object.entries({...DEFAULTS_IN_HELP, ...defaultsInHelp}).filter(
    ([name, value]) => name in flags && value,
  )
  return withDefaultsInHelp<Interfaces.FlagInput>(flags, Object.fromEntries(shownDefaults))
}

/**
 * The flags of a benchmark, or the fields of a job in a plan file. It has the flags of all kinds,
 * by their names on the command line. A flag that was not given is undefined.
 */
export type BenchOptions = FlagValues<
  typeof commonFlags &
    typeof streamPublishFlags &
    Omit<typeof consumerFlags, 'filter'> &
    typeof kvBucketAndKeyFlags &
    typeof newKvBucketFlags &
    typeof objectPutFlags &
    ReturnType<typeof batchFlags>
> & {
  subject?: string
  'find-rate'?: boolean
  subscribers?: number
  filter?: string[] | string
  request?: boolean
  'max-outstanding-acks'?: number
  'server-b'?: string
}

export const subjectArg = (description: string) => ({
  subject: Args.string({required: true, description}),
})

/**
 * Reads the file of --payload.
 *
 * @throws UsageError that names it
 */
export function readPayload({payload: file}: BenchOptions): Buffer | undefined {
  if (file === undefined) return undefined
  try {
    return readNamedBytes(file, {name: `--payload ${quote(file)}`, maxSize: MAX_PAYLOAD})
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
}
