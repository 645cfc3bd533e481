// The Go client up to 0.1 ran benchmarks with `nats bench SUBJECT --pub 4 --sub 4 …`, which
// documentation and scripts still use. Such a line becomes one or two jobs, each a current kind of
// benchmark with its flags. One job is run as its command, and two as a plan of `bench run`.

import {UsageError} from '#core/base/errors.ts'
import {type FlagShape, findSimilarWord, flagTable, shownFlag} from '#core/base/flag-words.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {parseBytes} from '#core/base/units.ts'
import {HELP_FLAGS, hasStrayValue, readTokens, toTypedWords} from '#core/flags/tokens.ts'
import type {BenchKindName} from '../kinds/index.ts'
import {STAMP_BYTES} from '../plan/plan.ts'

/** The old flags that take a value. */
const OPTION_FLAGS = [
  'pub',
  'sub',
  'msgs',
  'size',
  'csv',
  'pubsleep',
  'subsleep',
  'pubbatch',
  'pullbatch',
  'consumerbatch',
  'stream',
  'storage',
  'replicas',
  'maxbytes',
  'dedupwindow',
  'multisubjectmax',
  'consumer',
  'bucket',
  'history',
  'jstimeout',
  'retries',
]
/** Switches that are off by default. */
const SWITCHES = [
  'js',
  'kv',
  'request',
  'reply',
  'pull',
  'push',
  'syncpub',
  'purge',
  'multisubject',
  'dedup',
  'nodelete',
  'nopurge',
]
const DEFAULT_ON_SWITCHES = ['progress', 'ack']

const shapes = (names: string[], shape: FlagShape) =>
  Object.fromEntries(names.map((name) => [name, shape]))
const OLD_FLAGS: Record<string, FlagShape> = {
  ...shapes(OPTION_FLAGS, {type: 'option'}),
  ...shapes([...SWITCHES, ...DEFAULT_ON_SWITCHES], {type: 'boolean', allowNo: true}),
  force: {type: 'boolean', char: 'f'},
}

/**
 * Flags that are never reported as ignored, although no job takes them. They select the kind of
 * benchmark, affect the whole command, or describe today's default behaviour.
 */
const GENERAL_FLAGS = [
  'pub',
  'sub',
  'js',
  'kv',
  'request',
  'reply',
  'csv',
  'force',
  'progress',
  'jstimeout',
  'nodelete',
  'nopurge',
]

/** Instead of a new name: the kind or another flag implies the old flag, so it is dropped. */
const IMPLIED = ''
const keepNames = (...names: string[]) => Object.fromEntries(names.map((name) => [name, name]))

// These parts of SUPPORTED_FLAGS map the old name of each flag to its new one.
const MESSAGES = keepNames('msgs', 'size')
const PUBLISHING = {...MESSAGES, pubsleep: 'sleep'}
const SUBJECTS = keepNames('multisubject', 'multisubjectmax')
/** These only apply to a job that creates its stream or bucket. */
const CREATION = keepNames('storage', 'replicas', 'maxbytes', 'dedupwindow')
const STREAM = {...PUBLISHING, ...SUBJECTS, ...CREATION, ...keepNames('stream', 'purge', 'dedup')}
const READING = {
  ...MESSAGES,
  ...keepNames('stream', 'purge'),
  subsleep: 'sleep',
  multisubject: IMPLIED,
}
const DURABLE = {
  ...READING,
  consumer: 'consumer',
  pullbatch: 'batch',
  consumerbatch: 'batch',
  ack: IMPLIED,
}
/** The old flags that each kind supports, with their new names. */
const SUPPORTED_FLAGS: {[kind in BenchKindName]?: Record<string, string>} = {
  pub: {...PUBLISHING, ...SUBJECTS},
  sub: {...MESSAGES, multisubject: 'multisubject'},
  pubsub: {...PUBLISHING, ...SUBJECTS},
  'service request': PUBLISHING,
  // The old responder ran until it was interrupted.
  'service serve': {msgs: IMPLIED, size: 'size', subsleep: 'sleep'},
  'js pub sync': {...STREAM, syncpub: IMPLIED},
  'js pub async': {...STREAM, pubbatch: 'batch'},
  'js ordered': READING,
  'js consume': {...DURABLE, push: IMPLIED},
  'js fetch': {...DURABLE, pull: IMPLIED},
  'kv put': {
    ...PUBLISHING,
    ...keepNames('storage', 'replicas', 'maxbytes', 'bucket', 'history', 'purge'),
  },
  'kv get': {...MESSAGES, bucket: 'bucket', subsleep: 'sleep'},
}

const STREAM_READERS: BenchKindName[] = ['js ordered', 'js consume', 'js fetch']
const KINDS_WITHOUT_SUBJECT: BenchKindName[] = [...STREAM_READERS, 'kv put', 'kv get']

/** The default of --stream. Publishers create only this stream. */
const BENCH_STREAM = 'benchstream'

/** The old flags on the command line, by name. A switch has a boolean, and an option its text. */
type OldFlagValues = Map<string, string | boolean>
/** The new flags of a job; `true` for one without a value. */
type NewFlags = [name: string, value: string | true][]
type Job = {kind: BenchKindName; subject?: string; newFlags: NewFlags}

/** The equivalent command line, and notices about it. */
export type OldFormTranslation = {argv: string[]; notes: string[]}

/**
 * Translates a command line of the old form.
 *
 * @param leading global flags before the first word
 * @param words the command line after `bench`
 * @throws UsageError for flags that are no longer supported, with an alternative
 */
export function translateOldForm(
  leading: string[],
  words: string[],
  globals: Record<string, FlagShape>,
): OldFormTranslation {
  const {oldFlags, subject, globalWords} = readOldForm(words, globals)
  if (oldFlags.has('retries')) {
    throw new UsageError(
      '--retries is no longer supported',
      'omit it: temporary failures are always retried',
    )
  }

  const jobs = createJobs(subject, oldFlags)
  const usedOldFlags = new Set(GENERAL_FLAGS)
  for (const job of jobs) addSupportedFlags(job, oldFlags, usedOldFlags)
  const sizeNotes: string[] = []
  for (const job of jobs) {
    const wasRaised = raiseSizeForStamp(job)
    if (wasRaised) sizeNotes.push(`--size is ${STAMP_BYTES}: each message contains its number`)
  }

  const isPlan = jobs.length > 1
  if (isPlan && oldFlags.has('csv')) {
    throw new UsageError(
      '--csv cannot be used with two benchmarks',
      'run the publishers and subscribers separately, or use --json',
    )
  }

  const commandFlags: NewFlags = []
  if (oldFlags.has('csv')) commandFlags.push(['csv', String(oldFlags.get('csv'))])
  if (oldFlags.has('force')) commandFlags.push(['force', true])

  // Plans do not show progress.
  if (oldFlags.has('progress') && !isPlan) {
    commandFlags.push([oldFlags.get('progress') ? 'progress' : 'no-progress', true])
  }

  const timeout = oldFlags.get('jstimeout') ? ['--timeout', String(oldFlags.get('jstimeout'))] : []

  const command = isPlan ? ['run', toPlanText(subject, jobs)] : toCommandWords(jobs[0]!)
  const line = ['bench', ...command, ...toFlagWords(commandFlags)]
  const ignoredFlags = [...oldFlags.keys()]
    .filter((name) => !usedOldFlags.has(name))
    .map((name) => `--${name}`)
  return {
    argv: [...leading, ...line, ...globalWords, ...timeout],
    notes: [
      `this form is deprecated; running: ${shellLine`nats ${line}`}`,
      ...sizeNotes,
      ...(ignoredFlags.length > 0 ? [`ignored: ${ignoredFlags.join(', ')}`] : []),
    ],
  }
}

function createJobs(subject: string, oldFlags: OldFlagValues): Job[] {
  const pub = readClients(oldFlags, 'pub')
  const sub = readClients(oldFlags, 'sub')
  const isOn = (name: string) => oldFlags.get(name) === true
  checkCombination(subject, oldFlags)

  const jobOrNone = (
    kind: BenchKindName,
    clients: string | undefined,
    otherFlags: NewFlags = [],
  ): Job[] => {
    if (clients === undefined) return []
    const jobSubject = KINDS_WITHOUT_SUBJECT.includes(kind) ? undefined : subject
    return [{kind, subject: jobSubject, newFlags: [['clients', clients], ...otherFlags]}]
  }

  if (isOn('request')) return jobOrNone('service request', pub)
  if (isOn('reply')) return jobOrNone('service serve', sub)
  if (isOn('kv')) return [...jobOrNone('kv put', pub), ...jobOrNone('kv get', sub)]
  if (isOn('js')) {
    const isBenchStream = (oldFlags.get('stream') ?? BENCH_STREAM) === BENCH_STREAM
    const readerKind = chooseReader(oldFlags)

    // An existing consumer has its own filter.
    const usesExistingConsumer = readerKind !== 'js ordered' && oldFlags.has('consumer')
    const filter = isOn('multisubject') ? `${subject}.*` : subject
    return [
      ...jobOrNone(
        isOn('syncpub') ? 'js pub sync' : 'js pub async',
        pub,
        isBenchStream ? [['create', true]] : [],
      ),
      ...jobOrNone(readerKind, sub, usesExistingConsumer ? [] : [['filter', filter]]),
    ]
  }

  if (sub && oldFlags.has('subsleep')) {
    throw new UsageError(
      '--subsleep is not supported for Core NATS subscribers',
      'use nats bench js consume --sleep',
    )
  }
  if (pub && sub) return jobOrNone('pubsub', pub, [['subscribers', sub]])
  return [...jobOrNone('pub', pub), ...jobOrNone('sub', sub)]
}

/** Returns the number of publishers or subscribers as it was written, or undefined for none. */
function readClients(oldFlags: OldFlagValues, name: 'pub' | 'sub'): string | undefined {
  const clients = String(oldFlags.get(name) ?? '')
  return /^0*$/.test(clients) ? undefined : clients
}

/** @throws UsageError if the flags select no kind of benchmark, or kinds that exclude each other */
function checkCombination(subject: string, oldFlags: OldFlagValues): void {
  const pub = readClients(oldFlags, 'pub')
  const sub = readClients(oldFlags, 'sub')
  const isOn = (name: string) => oldFlags.get(name) === true

  if (!pub && !sub) {
    throw new UsageError('no publishers or subscribers', 'give --pub 1, --sub 1 or both')
  }
  if (isOn('js') && isOn('kv')) throw new UsageError('--js and --kv cannot be combined')
  if (isOn('pull') && isOn('push')) throw new UsageError('--pull and --push cannot be combined')
  if (!isOn('request') && !isOn('reply')) return

  if (isOn('js') || isOn('kv')) {
    throw new UsageError('--request and --reply cannot be combined with --js or --kv')
  }
  const hasRequesters = isOn('request') || pub
  const hasResponders = isOn('reply') || sub
  if (hasRequesters && hasResponders) {
    throw new UsageError(
      'requesters and responders need separate commands',
      `${shellLine`nats bench service serve ${subject}`} and ${shellLine`nats bench service request ${subject}`}`,
    )
  }
}

function chooseReader(oldFlags: OldFlagValues): BenchKindName {
  if (oldFlags.get('pull') === true) return 'js fetch'
  return oldFlags.get('push') === true ? 'js consume' : 'js ordered'
}

/**
 * Adds the given flags that a job supports to its `newFlags`, with their new names.
 *
 * @param usedOldFlags collects the old names, over all jobs
 */
function addSupportedFlags(
  {kind, newFlags}: Job,
  oldFlags: OldFlagValues,
  usedOldFlags: Set<string>,
): void {
  const supported = SUPPORTED_FLAGS[kind]!
  const createsStorage = kind === 'kv put' || newFlags.some(([name]) => name === 'create')
  for (const [name, value] of oldFlags) {
    const newName = supported[name]
    if (newName === undefined || (name in CREATION && !createsStorage)) continue
    // The publisher is the first job. If it has taken --purge, the reader must not purge again.
    const isPurgedByPublisher =
      name === 'purge' &&
      STREAM_READERS.includes(kind) &&
      oldFlags.has('pub') &&
      usedOldFlags.has('purge')
    if (isPurgedByPublisher) continue

    usedOldFlags.add(name)
    if (newName !== IMPLIED) newFlags.push([newName, typeof value === 'string' ? value : true])
  }

  // The switch --ack has become a value of --acks.
  if ('ack' in supported && oldFlags.has('ack')) {
    newFlags.push(['acks', oldFlags.get('ack') ? 'explicit' : 'none'])
  }
}

/** Raises a --size that is too small for the stamp of `pubsub`. Returns whether it did. */
function raiseSizeForStamp({kind, newFlags}: Job): boolean {
  const sizeFlag = newFlags.find(([name]) => name === 'size')
  if (kind !== 'pubsub' || !sizeFlag) return false

  // An invalid size is left for the command to refuse.
  const size = parseBytes(String(sizeFlag[1]))
  if (size === undefined || size >= STAMP_BYTES) return false
  sizeFlag[1] = String(STAMP_BYTES)
  return true
}

const toCommandWords = ({kind, subject, newFlags}: Job): string[] => [
  ...kind.split(' '),
  ...(subject === undefined ? [] : [subject]),
  ...toFlagWords(newFlags),
]

const toFlagWords = (newFlags: NewFlags): string[] =>
  newFlags.flatMap(([name, value]) => {
    if (value === true) return [`--${name}`]
    return value.startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, value]
  })

/**
 * The jobs as a plan on one line. They run at the same time, but keys are put before they are read.
 */
function toPlanText(name: string, jobs: Job[]): string {
  const scalar = (value: string | true) =>
    value === true || /^[\w.]([\w. -]*[\w.])?$/.test(value) ? `${value}` : JSON.stringify(value)
  const formatJob = ({kind, subject, newFlags}: Job) => {
    const subjectFlags: NewFlags = subject === undefined ? [] : [['subject', subject]]
    const all: NewFlags = [['kind', kind], ...subjectFlags, ...newFlags]
    return `{${all.map(([key, value]) => `${key}: ${scalar(value)}`).join(', ')}}`
  }
  const formatStage = (title: string, members: Job[]) =>
    `{name: ${scalar(title)}, jobs: [${members.map(formatJob).join(', ')}]}`

  const stages =
    jobs[0]!.kind === 'kv put'
      ? jobs.map((job) => formatStage(job.kind, [job]))
      : [formatStage(name, jobs)]
  return `{stages: [${stages.join(', ')}]}`
}

/** `globalWords` are the flags of all commands, such as --server, as they were typed. */
function readOldForm(words: string[], globals: Record<string, FlagShape>) {
  const table = flagTable({
    ...OLD_FLAGS,
    ...globals,
    ...HELP_FLAGS,
    json: {type: 'boolean', char: 'j'},
  })

  const oldFlags: OldFlagValues = new Map()
  const subjects: string[] = []
  const globalWords: string[] = []
  for (const token of readTokens(words, table)) {
    if (token.kind === 'argument') {
      subjects.push(token.value)
      continue
    }

    const word = words[token.at] ?? ''
    if (token.kind === 'unknown') throw unknownFlag(token.written, [...table.keys()])
    // `-js` is refused, and not read as `-j -s`.
    const lacksSecondDash = table.has(`-${word}`)
    if (token.kind === '--' || lacksSecondDash) throw unknownFlag(word, [...table.keys()])

    const {flag, written, value = ''} = token
    if (token.end > words.length) throw new UsageError(`${written} needs a value`)
    if (token.kind === 'switch' && hasStrayValue(token)) {
      throw new UsageError(`${written} takes only =true or =false`)
    }

    if (!(flag.name in OLD_FLAGS)) globalWords.push(...toTypedWords([token], words))
    else if (token.kind === 'option') oldFlags.set(flag.name, value)
    else setSwitch(oldFlags, flag.name, token.isOn)
  }

  return {oldFlags, subject: requireOneSubject(subjects), globalWords}
}

/** A switch that is off counts as given only if it is on by default. */
function setSwitch(oldFlags: OldFlagValues, name: string, isOn: boolean): void {
  if (isOn || DEFAULT_ON_SWITCHES.includes(name)) oldFlags.set(name, isOn)
  else oldFlags.delete(name)
}

function requireOneSubject([subject, ...more]: string[]): string {
  const hint = 'see: nats bench --help'
  if (subject === undefined) throw new UsageError('the subject is missing', hint)
  if (more.length > 0) throw new UsageError('only one subject is allowed', hint)
  return subject
}

function unknownFlag(written: string, known: string[]): UsageError {
  const names = known.map((name) => name.replace(/^-+/, ''))
  const near = findSimilarWord(written.replace(/^-+/, ''), names)
  const hint = near ? `did you mean --${near}?` : 'see: nats bench --help'
  return new UsageError(`unknown flag ${quote(shownFlag(written))} in the old form of bench`, hint)
}
