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
 * Flags that select the kind of benchmark, affect the whole command, or describe today's default
 * behaviour.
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

/** Maps old flags to new ones of the same name. The groups below are parts of SUPPORTED_FLAGS. */
const unchanged = (...names: string[]) => Object.fromEntries(names.map((name) => [name, name]))
const MESSAGES = unchanged('msgs', 'size')
const PUBLISHING = {...MESSAGES, pubsleep: 'sleep'}
const SUBJECTS = unchanged('multisubject', 'multisubjectmax')
/** These only apply to a job that creates its stream or bucket. */
const STORING = unchanged('storage', 'replicas', 'maxbytes', 'dedupwindow')
const STREAM = {...PUBLISHING, ...SUBJECTS, ...STORING, ...unchanged('stream', 'purge', 'dedup')}
const READING = {...MESSAGES, ...unchanged('stream', 'purge'), subsleep: 'sleep', multisubject: ''}
const DURABLE = {
  ...READING,
  consumer: 'consumer',
  pullbatch: 'batch',
  consumerbatch: 'batch',
  ack: '',
}
/**
 * The old flags that each kind supports, with their new names; '' if the kind or another flag
 * implies the old flag.
 */
const SUPPORTED_FLAGS: {[kind in BenchKindName]?: Record<string, string>} = {
  pub: {...PUBLISHING, ...SUBJECTS},
  sub: {...MESSAGES, multisubject: 'multisubject'},
  pubsub: {...PUBLISHING, ...SUBJECTS},
  'service request': PUBLISHING,
  // The old responder ran until it was interrupted.
  'service serve': {msgs: '', size: 'size', subsleep: 'sleep'},
  'js pub sync': {...STREAM, syncpub: ''},
  'js pub async': {...STREAM, pubbatch: 'batch'},
  'js ordered': READING,
  'js consume': {...DURABLE, push: ''},
  'js fetch': {...DURABLE, pull: ''},
  'kv put': {
    ...PUBLISHING,
    ...unchanged('storage', 'replicas', 'maxbytes', 'bucket', 'history', 'purge'),
  },
  'kv get': {...MESSAGES, bucket: 'bucket', subsleep: 'sleep'},
}

/** Kinds that read a stream, and kinds without a subject. */
const READERS: BenchKindName[] = ['js ordered', 'js consume', 'js fetch']
const WITHOUT_SUBJECT: BenchKindName[] = [...READERS, 'kv put', 'kv get']

const OWN_STREAM = 'benchstream'

/** The old flags on the command line, by name. */
type GivenFlags = Map<string, string | boolean>
/** The new flags of a job; `true` for one without a value. */
type Fields = [name: string, value: string | true][]
type Job = {kind: BenchKindName; subject?: string; fields: Fields}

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
  const {given, subject, globalWords} = readOldForm(words, globals)
  if (given.has('retries')) {
    throw new UsageError(
      '--retries is no longer supported',
      'omit it: temporary failures are always retried',
    )
  }

  const jobs = createJobs(subject, given)
  const used = new Set(GENERAL_FLAGS)
  for (const job of jobs) addFields(job, given, used)
  const sizeNotes: string[] = []
  for (const job of jobs) {
    const wasRaised = raiseSizeForStamp(job)
    if (wasRaised) sizeNotes.push(`--size is ${STAMP_BYTES}: each message contains its number`)
  }

  const isPlan = jobs.length > 1
  if (isPlan && given.has('csv')) {
    throw new UsageError(
      '--csv cannot be used with two benchmarks',
      'run the publishers and subscribers separately, or use --json',
    )
  }

  const common: Fields = []
  if (given.has('csv')) common.push(['csv', String(given.get('csv'))])
  if (given.has('force')) common.push(['force', true])

  // Plans do not show progress.
  if (given.has('progress') && !isPlan) {
    common.push([given.get('progress') ? 'progress' : 'no-progress', true])
  }

  const timeout = given.get('jstimeout') ? ['--timeout', String(given.get('jstimeout'))] : []

  const command = isPlan ? ['run', planText(subject, jobs)] : toCommandWords(jobs[0]!)
  const line = ['bench', ...command, ...asFlags(common)]
  const unused = [...given.keys()].filter((name) => !used.has(name)).map((name) => `--${name}`)
  return {
    argv: [...leading, ...line, ...globalWords, ...timeout],
    notes: [
      `this form is deprecated; running: ${shellLine`nats ${line}`}`,
      ...sizeNotes,
      ...(unused.length > 0 ? [`ignored: ${unused.join(', ')}`] : []),
    ],
  }
}

function createJobs(subject: string, given: GivenFlags): Job[] {
  const pub = readClients(given, 'pub')
  const sub = readClients(given, 'sub')
  const is = (name: string) => given.get(name) === true
  checkCombination(subject, given)

  const job = (
    kind: BenchKindName,
    clients: string | undefined,
    otherFields: Fields = [],
  ): Job[] => {
    if (clients === undefined) return []
    const jobSubject = WITHOUT_SUBJECT.includes(kind) ? undefined : subject
    return [{kind, subject: jobSubject, fields: [['clients', clients], ...otherFields]}]
  }

  if (is('request')) return job('service request', pub)
  if (is('reply')) return job('service serve', sub)
  if (is('kv')) return [...job('kv put', pub), ...job('kv get', sub)]
  if (is('js')) {
    const isBenchStream = (given.get('stream') ?? OWN_STREAM) === OWN_STREAM
    const readerKind = chooseReader(given)

    // An existing consumer has its own filter.
    const hasFilter = readerKind !== 'js ordered' && given.has('consumer')
    const filter = is('multisubject') ? `${subject}.*` : subject
    return [
      ...job(
        is('syncpub') ? 'js pub sync' : 'js pub async',
        pub,
        isBenchStream ? [['create', true]] : [],
      ),
      ...job(readerKind, sub, hasFilter ? [] : [['filter', filter]]),
    ]
  }

  if (sub && given.has('subsleep')) {
    throw new UsageError(
      '--subsleep is not supported for Core NATS subscribers',
      'use nats bench js consume --sleep',
    )
  }
  if (pub && sub) return job('pubsub', pub, [['subscribers', sub]])
  return [...job('pub', pub), ...job('sub', sub)]
}

/** Returns the number of publishers or subscribers as it was written, or undefined for none. */
function readClients(given: GivenFlags, name: 'pub' | 'sub'): string | undefined {
  const clients = String(given.get(name) ?? '')
  return /^0*$/.test(clients) ? undefined : clients
}

/** @throws UsageError if the flags select no kind of benchmark, or kinds that exclude each other */
function checkCombination(subject: string, given: GivenFlags): void {
  const pub = readClients(given, 'pub')
  const sub = readClients(given, 'sub')
  const is = (name: string) => given.get(name) === true

  if (!pub && !sub) {
    throw new UsageError('no publishers or subscribers', 'give --pub 1, --sub 1 or both')
  }
  if (is('js') && is('kv')) throw new UsageError('--js and --kv cannot be combined')
  if (is('pull') && is('push')) throw new UsageError('--pull and --push cannot be combined')
  if (!is('request') && !is('reply')) return

  if (is('js') || is('kv')) {
    throw new UsageError('--request and --reply cannot be combined with --js or --kv')
  }
  const hasRequesters = is('request') || pub
  const hasResponders = is('reply') || sub
  if (hasRequesters && hasResponders) {
    throw new UsageError(
      'requesters and responders need separate commands',
      `${shellLine`nats bench service serve ${subject}`} and ${shellLine`nats bench service request ${subject}`}`,
    )
  }
}

function chooseReader(given: GivenFlags): BenchKindName {
  if (given.get('pull') === true) return 'js fetch'
  return given.get('push') === true ? 'js consume' : 'js ordered'
}

/**
 * Adds the given flags that a job supports to its fields, with their new names.
 *
 * @param used collects the old names, over all jobs
 */
function addFields({kind, fields}: Job, given: GivenFlags, used: Set<string>): void {
  const supported = SUPPORTED_FLAGS[kind]!
  const createsStorage = kind === 'kv put' || fields.some(([name]) => name === 'create')
  for (const [name, value] of given) {
    const newName = supported[name]
    if (newName === undefined || (name in STORING && !createsStorage)) continue
    // The publisher is the first job. If it has taken --purge, the reader must not purge again.
    const isPurgedByPublisher =
      name === 'purge' && READERS.includes(kind) && given.has('pub') && used.has('purge')
    if (isPurgedByPublisher) continue

    used.add(name)
    if (newName !== '') fields.push([newName, typeof value === 'string' ? value : true])
  }

  // The switch --ack has become a value of --acks.
  if ('ack' in supported && given.has('ack')) {
    fields.push(['acks', given.get('ack') ? 'explicit' : 'none'])
  }
}

/** Raises a --size that is too small for the stamp of `pubsub`. Returns whether it did. */
function raiseSizeForStamp({kind, fields}: Job): boolean {
  const sizeField = fields.find(([name]) => name === 'size')
  if (kind !== 'pubsub' || !sizeField) return false

  // An invalid size is left for the command to refuse.
  const size = parseBytes(String(sizeField[1]))
  if (size === undefined || size >= STAMP_BYTES) return false
  sizeField[1] = String(STAMP_BYTES)
  return true
}

const toCommandWords = ({kind, subject, fields}: Job): string[] => [
  ...kind.split(' '),
  ...(subject === undefined ? [] : [subject]),
  ...asFlags(fields),
]

const asFlags = (fields: Fields): string[] =>
  fields.flatMap(([name, value]) => {
    if (value === true) return [`--${name}`]
    return value.startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, value]
  })

/**
 * The jobs as a plan on one line. They run at the same time, but keys are put before they are read.
 */
function planText(name: string, jobs: Job[]): string {
  const scalar = (value: string | true) =>
    value === true || /^[\w.]([\w. -]*[\w.])?$/.test(value) ? `${value}` : JSON.stringify(value)
  const formatJob = ({kind, subject, fields}: Job) => {
    const subjectFields: Fields = subject === undefined ? [] : [['subject', subject]]
    const all: Fields = [['kind', kind], ...subjectFields, ...fields]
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

  const given: GivenFlags = new Map()
  const subjects: string[] = []
  const globalWords: string[] = []
  for (const token of readTokens(words, table)) {
    if (token.kind === 'argument') {
      subjects.push(token.value)
      continue
    }

    const word = words[token.at] ?? ''
    if (token.kind === 'unknown') throw unknownFlag(token.written, [...table.keys()])
    // With a second dash, `-js` would be a known flag. It is refused, and not read as `-j -s`.
    if (token.kind === '--' || table.has(`-${word}`)) throw unknownFlag(word, [...table.keys()])

    const {flag, written, value = ''} = token
    if (token.end > words.length) throw new UsageError(`${written} needs a value`)
    if (token.kind === 'switch' && hasStrayValue(token)) {
      throw new UsageError(`${written} takes only =true or =false`)
    }

    if (!(flag.name in OLD_FLAGS)) globalWords.push(...toTypedWords([token], words))
    else if (token.kind === 'option') given.set(flag.name, value)
    else setSwitch(given, flag.name, token.isOn)
  }

  return {given, subject: requireOneSubject(subjects), globalWords}
}

/** A switch that is off counts as given only if it is on by default. */
function setSwitch(given: GivenFlags, name: string, isOn: boolean): void {
  if (isOn || DEFAULT_ON_SWITCHES.includes(name)) given.set(name, isOn)
  else given.delete(name)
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
