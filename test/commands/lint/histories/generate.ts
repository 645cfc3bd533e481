import {createHash} from 'node:crypto'
import {generator} from '#support/random/random.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

/** The last tokens of all subjects. */
export const KEYS = ['a', 'b', 'c']
/** A max age that passes during a history, and one that does not; in nanoseconds. */
export const SHORT_AGE = 1e9
const LONG_AGE = 86_400e9

export type Settings = {
  retention: 'limits' | 'interest' | 'workqueue'
  storage: 'file' | 'memory'
  discard: 'old' | 'new'
  max_msgs?: number
  max_bytes?: number
  max_age?: number
  max_msgs_per_subject?: number
  allow_rollup_hdrs?: boolean
  allow_msg_ttl?: boolean
  deny_delete?: boolean
}

export type ConsumerPlan = {
  name: string
  policy: (typeof POLICIES)[number]
  /** For the policies with a start: before the last message, or after it. */
  startsLater: boolean
  /** A key, or `*` for a filter that matches all. */
  filter?: string
  maxDeliver?: number
  maxPending?: number
}

export type Publication = {key: string; size: number; headers?: Record<string, string>}

export type Step =
  | {do: 'publish'; messages: Publication[]}
  | {do: 'add'; consumer: ConsumerPlan}
  | {do: 'remove'; consumer: string}
  /** Requests one message for each reply; `none` leaves it unacknowledged. */
  | {do: 'consume'; consumer: string; replies: ('+ACK' | '-NAK' | '+TERM' | 'none')[]}
  | {do: 'purge'; key?: string; keep?: number}
  /** Deletes the message at this index among the stored ones. */
  | {do: 'delete'; index: number}
  | {do: 'expire'}
  | {do: 'recreate'}

export type History = {
  seed: number
  kind: 'stream' | 'bucket' | 'mirror' | 'source'
  settings: Settings
  /** For a mirror or source: the only key that it copies. */
  copies?: string
  steps: Step[]
}

const POLICIES = [
  'all',
  'new',
  'last',
  'last_per_subject',
  'by_start_sequence',
  'by_start_time',
] as const

function createChoices(seed: number) {
  // Without the hash, consecutive seeds would make similar choices.
  const {below} = generator(1 + createHash('sha256').update(`${seed}`).digest().readUIntBE(0, 3))
  return {
    below,
    oneIn: (count: number) => below(count) === 0,
    pick: <const T>(values: readonly T[]): T => values[below(values.length)]!,
    times: <T>(most: number, create: () => T): T[] => Array.from({length: 1 + below(most)}, create),
  }
}
type Choices = ReturnType<typeof createChoices>

/** Creates the same history for the same seed and version. */
export function generateHistory(seed: number, version: ServerVersion): History {
  const choices = createChoices(seed)
  const {pick, oneIn, below} = choices
  const kind = pick([
    'stream',
    'stream',
    'stream',
    'stream',
    'bucket',
    'bucket',
    'mirror',
    'source',
  ])
  const settings = kind === 'bucket' ? chooseBucket(choices) : chooseStream(choices, kind)
  if (version === 'newest' && !isCopy({kind}) && oneIn(5)) settings.allow_msg_ttl = true
  const copies = isCopy({kind}) && oneIn(3) ? pick(KEYS) : undefined

  const history: History = {seed, kind, settings, copies, steps: []}
  const add = (...actions: Step['do'][]) => {
    for (const action of actions) history.steps.push(chooseStep(choices, history, action))
  }

  if (oneIn(2)) add('publish')
  add('add')
  for (let left = 2 + below(8); left > 0; left--) {
    const action = oneIn(4)
      ? pick(['purge', 'purge', 'delete', 'delete', 'delete', 'remove', 'recreate', 'expire'])
      : pick(['publish', 'publish', 'publish', 'consume', 'consume', 'add'])
    if (action === 'recreate' && isCopy(history)) continue
    add(action)
    if (action === 'recreate' || action === 'remove') add('add')
  }

  // Nothing may change while the commands look at the result.
  add('expire')
  return history
}

export const isCopy = ({kind}: Pick<History, 'kind'>) => kind === 'mirror' || kind === 'source'

const chooseBucket = ({pick}: Choices): Settings => ({
  retention: 'limits',
  storage: pick(['file', 'memory']),
  discard: 'new',
  max_msgs_per_subject: pick([1, 1, 3]),
  max_age: pick([undefined, LONG_AGE, LONG_AGE, SHORT_AGE]),
  max_bytes: pick([undefined, 1e6]),
  allow_rollup_hdrs: true,
  deny_delete: true,
})

function chooseStream({pick, oneIn}: Choices, kind: History['kind']): Settings {
  const isPlain = kind === 'stream'
  return {
    retention: isPlain ? pick(['limits', 'limits', 'interest', 'workqueue']) : 'limits',
    storage: pick(['file', 'memory']),
    discard: isPlain && oneIn(6) ? 'new' : 'old',
    max_msgs: pick([undefined, undefined, 1000, 5, 10]),
    max_bytes: pick([undefined, undefined, undefined, 1e6, 1000]),
    max_age: pick([undefined, undefined, undefined, LONG_AGE, LONG_AGE, SHORT_AGE]),
    max_msgs_per_subject: oneIn(4) ? pick([1, 2, 100]) : undefined,
    allow_rollup_hdrs: isPlain && oneIn(5),
    deny_delete: oneIn(8),
  }
}

function chooseStep(choices: Choices, history: History, action: Step['do']): Step {
  const {pick, times} = choices
  const names = history.steps.flatMap((step) => (step.do === 'add' ? step.consumer.name : []))
  switch (action) {
    case 'publish':
      return {do: action, messages: times(12, () => choosePublication(choices, history))}
    case 'add':
      return {do: action, consumer: chooseConsumer(choices, history, `C${names.length + 1}`)}
    case 'remove':
      return {do: action, consumer: pick(names)}
    case 'consume': {
      const usual = pick(['+ACK', '+ACK', '+ACK', '-NAK'])
      const replies = times(10, () => pick([usual, usual, usual, '+ACK', '-NAK', '+TERM', 'none']))
      return {do: action, consumer: pick(names), replies}
    }
    case 'purge':
      return {do: action, key: pick([undefined, undefined, 'a']), keep: pick([undefined, 2])}
    case 'delete':
      return {do: action, index: pick([0, 0, 0, 1, 2])}
    default:
      return {do: action}
  }
}

function choosePublication({pick, oneIn}: Choices, {kind, settings}: History): Publication {
  const key = pick(KEYS)
  if (kind === 'bucket' && oneIn(6)) {
    const purge = {'KV-Operation': 'PURGE', 'Nats-Rollup': 'sub'}
    return {key, size: 0, headers: oneIn(2) ? purge : {'KV-Operation': 'DEL'}}
  }

  const size = pick([20, 20, 20, 120])
  if (kind === 'stream' && settings.allow_rollup_hdrs && oneIn(6)) {
    return {key, size, headers: {'Nats-Rollup': pick(['sub', 'sub', 'all'])}}
  }
  return settings.allow_msg_ttl && oneIn(3) ? {key, size, headers: {'Nats-TTL': '1s'}} : {key, size}
}

function chooseConsumer({pick, oneIn}: Choices, {settings}: History, name: string): ConsumerPlan {
  return {
    name,
    policy: settings.retention === 'workqueue' || oneIn(3) ? 'all' : pick(POLICIES),
    startsLater: oneIn(2),
    filter: pick([undefined, undefined, undefined, '*', 'a', 'b']),
    maxDeliver: pick([undefined, undefined, 1, 2]),
    maxPending: oneIn(4) ? pick([1, 3]) : undefined,
  }
}
