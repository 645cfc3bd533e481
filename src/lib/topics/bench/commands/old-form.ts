import {UsageError} from '#core/base/errors.ts'
import {type FlagShape, findSimilarWord, flagTable, shownFlag} from '#core/base/flag-words.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {parseBytes} from '#core/base/units.ts'
import {HELP_FLAGS, hasStrayValue, readTokens, toTypedWords} from '#core/flags/tokens.ts'
import type {BenchKindName} from '../kinds/index.ts'
import {STAMP_BYTES} from '../plan/plan.ts'

// The Go client up to 0.1 ran benchmarks with `nats bench SUBJECT --pub 4 --sub 4 …`, which
// documentation and scripts still use.

const VALUES = [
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
/** Switches that are on by default. */
const DEFAULTS = ['progress', 'ack']

const shapes = (names: string[], shape: FlagShape) =>
  Object.fromEntries(names.map((name) => [name, shape]))
const OLD_FLAGS: Record<string, FlagShape> = {
  ...shapes(VALUES, {type: 'option'}),
  ...shapes([...SWITCHES, ...DEFAULTS], {type: 'boolean', allowNo: true}),
  force: {type: 'boolean', char: 'f'},
}

/**
 * Flags that select the kind of benchmark, affect the whole command, or describe today's default
 * behaviour.
 */
const GENERAL = [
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

const same = (...names: string[]) => Object.fromEntries(names.map((name) => [name, name]))
const MESSAGES = same('msgs', 'size')
const PUBLISHING = {...MESSAGES, pubsleep: 'sleep'}
const SUBJECTS = same('multisubject', 'multisubjectmax')
const STORING = same('storage', 'replicas', 'maxbytes', 'dedupwindow')
const STREAM = {...PUBLISHING, ...SUBJECTS, ...STORING, ...same('stream', 'purge', 'dedup')}
const READING = {...MESSAGES, ...same('stream', 'purge'), subsleep: 'sleep', multisubject: ''}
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
    ...same('storage', 'replicas', 'maxbytes', 'bucket', 'history', 'purge'),
  },
  'kv get': {...MESSAGES, bucket: 'bucket', subsleep: 'sleep'},
}

/** Kinds that read a stream, and kinds without a subject. */
const READERS: BenchKindName[] = ['js ordered', 'js consume', 'js fetch']
const WITHOUT_SUBJECT: BenchKindName[] = [...READERS, 'kv put', 'kv get']

const OWN_STREAM = 'benchstream'

type Given = Map<string, string | boolean>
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
  const {given, subject, passed} = readOldForm(words, globals)
  if (given.has('retries')) {
    throw new UsageError(
      '--retries is no longer supported',
      'omit it: temporary failures are always retried',
    )
  }

  const jobs = createJobs(subject, given)
  const used = new Set(GENERAL)
  for (const job of jobs) addFields(job, given, used)
  const raised = jobs.flatMap(raiseSize)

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
    argv: [...leading, ...line, ...passed, ...timeout],
    notes: [
      `this form is deprecated; running: ${shellLine`nats ${line}`}`,
      ...raised,
      ...(unused.length > 0 ? [`ignored: ${unused.join(', ')}`] : []),
    ],
  }
}

function createJobs(subject: string, given: Given): Job[] {
  const pub = readClients(given, 'pub')
  const sub = readClients(given, 'sub')
  const is = (name: string) => given.get(name) === true
  checkCombination(subject, given)

  const job = (kind: BenchKindName, clients: string | undefined, about: Fields = []): Job[] => {
    if (clients === undefined) return []
    const own = WITHOUT_SUBJECT.includes(kind) ? undefined : subject
    return [{kind, subject: own, fields: [['clients', clients], ...about]}]
  }

  if (is('request')) return job('service request', pub)
  if (is('reply')) return job('service serve', sub)
  if (is('kv')) return [...job('kv put', pub), ...job('kv get', sub)]
  if (is('js')) {
    const isOwn = (given.get('stream') ?? OWN_STREAM) === OWN_STREAM
    const read = chooseReader(given)

    // An existing consumer has its own filter.
    const hasFilter = read !== 'js ordered' && given.has('consumer')
    const filter = is('multisubject') ? `${subject}.*` : subject
    return [
      ...job(is('syncpub') ? 'js pub sync' : 'js pub async', pub, isOwn ? [['create', true]] : []),
      ...job(read, sub, hasFilter ? [] : [['filter', filter]]),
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
function readClients(given: Given, name: 'pub' | 'sub'): string | undefined {
  const clients = String(given.get(name) ?? '')
  return /^0*$/.test(clients) ? undefined : clients
}

/** @throws UsageError if the flags select no kind of benchmark, or kinds that exclude each other */
function checkCombination(subject: string, given: Given): void {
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
  if ((is('request') && is('reply')) || (is('request') ? sub : pub)) {
    throw new UsageError(
      'requesters and responders need separate commands',
      `${shellLine`nats bench service serve ${subject}`} and ${shellLine`nats bench service request ${subject}`}`,
    )
  }
}

function chooseReader(given: Given): BenchKindName {
  if (given.get('pull') === true) return 'js fetch'
  return given.get('push') === true ? 'js consume' : 'js ordered'
}

/**
 * Adds the old flags that a job supports.
 *
 * @param used collects them
 */
function addFields({kind, fields}: Job, given: Given, used: Set<string>): void {
  const supported = SUPPORTED_FLAGS[kind]!
  const isCreated = kind === 'kv put' || fields.some(([name]) => name === 'create')
  for (const [name, value] of given) {
    // The publisher purges the stream for both.
    const isDone =
      READERS.includes(kind) && name === 'purge' && given.has('pub') && used.has('purge')
    const newName = supported[name]
    if (newName === undefined || isDone || (name in STORING && !isCreated)) continue
    used.add(name)
    if (newName !== '') fields.push([newName, value || true])
  }

  if (supported.ack === '' && given.has('ack')) {
    fields.push(['acks', given.get('ack') ? 'explicit' : 'none'])
  }
}

/** Increases --size for `pubsub`, whose messages contain their number. Returns a notice. */
function raiseSize({kind, fields}: Job): string[] {
  const size = kind === 'pubsub' && fields.find(([name]) => name === 'size')
  if (!size || Number(parseBytes(String(size[1])) ?? STAMP_BYTES) >= STAMP_BYTES) return []
  size[1] = String(STAMP_BYTES)
  return [`--size is ${STAMP_BYTES}: each message contains its number`]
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
    const own: Fields = subject === undefined ? [] : [['subject', subject]]
    const all: Fields = [['kind', kind], ...own, ...fields]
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

function readOldForm(words: string[], globals: Record<string, FlagShape>) {
  const table = flagTable({
    ...OLD_FLAGS,
    ...globals,
    ...HELP_FLAGS,
    json: {type: 'boolean', char: 'j'},
  })

  const given: Given = new Map()
  const subjects: string[] = []
  const passed: string[] = []
  for (const token of readTokens(words, table)) {
    if (token.kind === 'argument') {
      subjects.push(token.value)
      continue
    }

    const word = words[token.at] ?? ''
    if (token.kind === 'unknown') throw unknownFlag(token.written, [...table.keys()])
    // `-js` is neither --js nor meant as `-j -s`.
    if (token.kind === '--' || table.has(`-${word}`)) throw unknownFlag(word, [...table.keys()])

    const {flag, written, value = ''} = token
    if (token.end > words.length) throw new UsageError(`${written} needs a value`)
    if (token.kind === 'switch' && hasStrayValue(token)) {
      throw new UsageError(`${written} takes only =true or =false`)
    }

    if (!(flag.name in OLD_FLAGS)) passed.push(...toTypedWords([token], words))
    else if (token.kind === 'option') given.set(flag.name, value)
    else setSwitch(given, flag.name, token.isOn)
  }

  return {given, subject: requireOneSubject(subjects), passed}
}

/** A switch that is off counts as given only if it is on by default. */
function setSwitch(given: Given, name: string, isOn: boolean): void {
  if (isOn || DEFAULTS.includes(name)) given.set(name, isOn)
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
