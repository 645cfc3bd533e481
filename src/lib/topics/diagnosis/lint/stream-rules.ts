import {plus} from '../../../core/base/integers.ts'
import {formatOrigin} from '../../../core/jetstream/api/domains.ts'
import {DUPLICATE_WINDOW} from '../../../core/jetstream/config/stream-fields.ts'
import {isNearLimit} from '../../../core/jetstream/health/stream.ts'
import {covers, overlap} from '../../../core/message/subject.ts'
import {bytes, counted, isTime, number, serverClock, span} from '../../../core/output/human.ts'
import {conform} from '../../../core/system-api/conform.ts'
import {
  type Consumer,
  command,
  type LintCheck,
  type LintedStream,
  type LintProblem,
  type LintSetup,
  lintCheck,
  listOwnFilters,
  ORIGIN,
} from './setup.ts'

/** Recommended by the NATS documentation. */
const MAX_TOKENS = 16
/** Fewer abandoned consumers are normal: they remain for a while after their clients have ended. */
const MANY_CONSUMERS = 100
/** Fewer old revisions do not matter. */
const MANY_REVISIONS = 1000

/**
 * Creates a warning about a stream. Its function returns the evidence, and the flags that fix the
 * stream, if that is safe.
 */
const checkStream = (
  title: string,
  why: string,
  find: (
    stream: LintedStream,
    setup: LintSetup,
  ) => [evidence: string, ...flags: string[]] | undefined,
): LintCheck =>
  lintCheck('warning', title, why, (setup) => {
    const [evidence, ...flags] = find(setup.stream, setup) ?? []
    const edit = command('stream', 'edit', [setup.stream.config.name], ...flags)
    return evidence ? [{evidence, fix: flags.length > 0 ? [edit] : undefined}] : []
  })

/** A single leaf node uses its own name as that of its cluster. */
const isSingle = ({name, leader, replicas}: LintedStream['cluster']): boolean =>
  replicas.length === 0 && (!name || name === leader)

const listConsumedSubjects = (consumer: Consumer) => {
  const filters = listOwnFilters(consumer)
  return filters.length > 0 ? filters : ['>']
}

/**
 * Finds two sources that copy the same messages from a stream. The server only refuses equal
 * filters.
 */
function doubled({config: {sources}}: LintedStream): LintProblem[] {
  const read = sources.map((source) => conform(source as unknown, ORIGIN))
  for (const [i, one] of read.entries()) {
    for (const [j, other] of read.entries()) {
      const a = one.filter_subject || '>'
      const b = other.filter_subject || '>'
      const isSame = one.name === other.name && one.external.api === other.external.api

      // With transforms, the copies have other subjects, which may be intended.
      const isPlain = one.subject_transforms.length + other.subject_transforms.length === 0
      if (j <= i || !isSame || !isPlain || !overlap(a, b)) continue

      const subject = covers(a, b) ? b : a
      return [{evidence: `has two sources that copy ${subject} from ${formatOrigin(one)}`}]
    }
  }
  return []
}

/**
 * Finds messages that the stream copies from another domain, although a stream of its own domain
 * stores them, too.
 */
const twice = ({twins}: LintSetup): LintProblem[] =>
  twins.map(({subject, origin, domain, store}) => ({
    severity: 'warning',
    evidence: `copies ${subject} from ${origin} of domain ${domain}, but ${store} stores it here, too`,
  }))

export const STREAM_CHECKS = {
  interest: lintCheck(
    'critical',
    'Interest streams without a consumer',
    'The stream drops every message immediately.',
    ({stream, health}) =>
      health
        .filter(({check}) => check === 'interest')
        .map(({evidence}) => ({
          evidence,
          fix: [command('consumer', 'add', [stream.config.name, 'WORKER'], '--pull', '--defaults')],
        })),
  ),
  /**
   * Servers refuse to create such consumers, but some versions allow changing existing consumers in
   * this way.
   */
  'work-queue': lintCheck(
    'critical',
    'Work queues with consumers that receive the same messages',
    'Both deliver them, so they are processed twice.',
    ({stream: {config}, consumers}) => {
      if (config.retention !== 'workqueue') return []
      return consumers.flatMap((consumer, i) => {
        const subjects = listConsumedSubjects(consumer)
        for (const other of consumers.slice(0, i)) {
          const others = listConsumedSubjects(other)
          const shared = subjects.filter((subject) => others.some((one) => overlap(subject, one)))
          if (shared.length === 0) continue

          const [first] = shared
          const narrow = others.find((one) => covers(first!, one)) ?? first
          return [{evidence: `${other.name} and ${consumer.name} both receive ${narrow}`}]
        }
        return []
      })
    },
  ),
  copies: lintCheck(
    'critical',
    'Streams that store the same messages twice',
    'They are processed twice. Each subject should reach a stream in only one way.',
    (setup) => [...doubled(setup.stream), ...twice(setup)],
  ),
  'source-start': {
    ...lintCheck(
      'warning',
      'Sources that start beyond the end of their origin',
      'They skip its messages up to that sequence. A restore with nats 0.7.0 left such a setting.',
      ({starts}) =>
        starts
          .filter(({source, last}) => (source.opt_start_seq ?? 0) > plus(last, 1))
          .map(({source, last}) => ({
            evidence: `starts its source ${formatOrigin(source)} at sequence ${source.opt_start_seq} (opt_start_seq), but that stream ends at ${last}`,
          })),
    ),
    action:
      'remove opt_start_seq with `nats stream edit -i`; then restart the server, or step down the leader of the stream',
  },
  // At its start, the server resets its own consumer before it has loaded those whose names follow.
  'restart-loss': {
    ...lintCheck(
      'warning',
      'Interest streams that lose messages when their server restarts',
      'A single server 2.14.10 or 2.15 deletes unacknowledged messages if the stream has a mirror or is a source.',
      ({stream: {config, cluster}, consumers, sourcing}) => {
        if (config.retention !== 'interest' || !isSingle(cluster)) return []
        const isLoadedLater = ({name}: Consumer) =>
          sourcing.some((own) => Buffer.compare(Buffer.from(own), Buffer.from(name)) < 0)
        return consumers.filter(isLoadedLater).map(({name}) => ({
          consumer: name,
          evidence: "has a name that sorts after that of the server's own consumer JS_…",
        }))
      },
    ),
    action: 'let these consumers finish their messages before a restart, or use a cluster',
  },
  'single-server': lintCheck(
    'critical',
    'Streams with several replicas on a single server',
    'The server does not load them at its next start. Change them before it restarts.',
    ({stream: {config, cluster}}) => {
      if (config.num_replicas <= 1 || !isSingle(cluster)) return []
      const evidence = `has ${config.num_replicas} replicas, and its server is not in a cluster`
      return [{evidence, fix: [command('stream', 'edit', [config.name], '--replicas', '1')]}]
    },
  ),
  /** Buckets are meant to keep the last value of each key. */
  limits: checkStream(
    'Streams without a limit on age, size or number of messages',
    'They grow until the storage is full and no stream can store messages.',
    ({config, state}) => {
      const all = [config.max_age, config.max_msgs, config.max_bytes, config.max_msgs_per_subject]
      if (/^(KV|OBJ)_/.test(config.name) || all.some((limit) => limit > 0)) return

      const content = `has ${counted(state.messages, 'message')}, ${bytes(state.bytes)}`
      return [state.messages > 0 ? content : 'is still empty']
    },
  ),
  /** A cluster with JetStream has at least three servers. */
  replicas: checkStream(
    'Streams with a single replica in a cluster',
    'They are unavailable while the server is down, and its disk has the only copy.',
    ({config, cluster}) => {
      if (isSingle(cluster) || config.storage !== 'file' || config.num_replicas !== 1) return
      return [`is only on ${cluster.leader || 'one server'}`, '--replicas', '3']
    },
  ),
  'even-replicas': checkStream(
    'Streams with an even number of replicas',
    'They tolerate no more failures than with one replica less, and cost more.',
    ({config: {num_replicas: count}, cluster}) =>
      count > 0 && count % 2 === 0 && !isSingle(cluster)
        ? [`has ${count} replicas`, '--replicas', '3']
        : undefined,
  ),
  ephemerals: checkStream(
    'Streams with many abandoned ephemeral consumers',
    'Clients create new ones instead of reusing one. Each takes memory on the servers.',
    ({config}, {consumers}) => {
      const abandoned = consumers.filter(
        (consumer) =>
          !consumer.config.durable_name && !consumer.push_bound && consumer.num_waiting === 0,
      )
      if (abandoned.length < MANY_CONSUMERS || config.max_consumers > 0) return
      return [`has ${number(abandoned.length)} without a client`]
    },
  ),
  /** Finds streams whose limits removed messages that are younger than the window. */
  'duplicate-window': checkStream(
    'Duplicate windows that are longer than the age of messages',
    'After a restart, servers only know the IDs of stored messages.',
    (stream) => {
      const {config, state} = stream
      const window = config.duplicate_window
      const isFull =
        isNearLimit(state.messages, config.max_msgs) || isNearLimit(state.bytes, config.max_bytes)
      if (config.retention !== 'limits' || !isFull || !isTime(state.first_ts)) return

      const kept =
        Math.max(0, Math.floor((serverClock(stream) - Date.parse(state.first_ts)) / 1000)) * 1e9
      if (window <= Math.max(DUPLICATE_WINDOW, kept)) return
      return [`remembers IDs for ${span(window)}, and keeps messages for ${span(kept)}`]
    },
  ),
  tokens: checkStream(
    'Streams with subjects of more than 16 tokens',
    'Each token slows down every message. Use shorter subjects.',
    ({config: {subjects}}) => {
      const split = subjects.map((subject) => subject.split('.'))
      const longest = split.reduce((most, {length}) => Math.max(most, length), 0)
      if (longest <= MAX_TOKENS) return

      const shorter = split.map((subject) =>
        subject.length > MAX_TOKENS
          ? [...subject.slice(0, MAX_TOKENS - 1), '>'].join('.')
          : subject.join('.'),
      )
      return [`has a subject with ${longest} tokens`, '--subjects', [...new Set(shorter)].join(',')]
    },
  ),
  history: checkStream(
    'Buckets with mostly old revisions',
    'They use storage on each replica and slow down reading the history.',
    ({config, state}) => {
      const values = Number(state.messages)
      const keys = Number(state.num_subjects)
      const old = values - keys
      if (!config.name.startsWith('KV_') || old < MANY_REVISIONS || values < 10 * keys) return

      const evidence = `keeps ${number(config.max_msgs_per_subject)} revisions of a key`
      return [`${evidence}: ${number(old)} of its ${number(values)} values are old`]
    },
  ),
  orphans: lintCheck(
    'warning',
    'Object stores with chunks of interrupted uploads',
    'They use storage but belong to no object.',
    ({orphans}) => {
      if (orphans.length === 0) return []
      const chunks = orphans.reduce((sum, orphan) => sum + orphan.chunks, 0)
      const size = orphans.reduce((sum, orphan) => sum + orphan.size, 0)
      return [{evidence: `has ${counted(chunks, 'orphaned chunk')} (${bytes(size)})`}]
    },
  ),
}
