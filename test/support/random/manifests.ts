/** Returns numbers from 0 up to 1, always the same ones for a seed (mulberry32). */
export function seeded(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

type Fields = {[name: string]: unknown}
/** The content of a file for `apply`. As JSON it is a valid file, too. */
export type Manifest = {streams: Fields[]; buckets: Fields[]; objects: Fields[]}

/**
 * The settings of each stream that are the same in all files. `since` is the first server version:
 * 9 for 2.9.
 */
const STREAMS = {
  PLAIN: {since: 9},
  QUEUE: {since: 9, retention: 'workqueue'},
  INTEREST: {since: 9, retention: 'interest'},
  MIRROR: {since: 9, mirror: 'PLAIN'},
  SOURCED: {since: 9, sources: 'PLAIN'},
  LIMITED: {since: 10, consumer_limits: {inactive_threshold: '1d', max_ack_pending: 5000}},
  SEALED: {since: 9, sealed: true},
  TTL: {since: 11, allow_msg_ttl: true},
  COUNTER: {since: 12, allow_msg_counter: true},
  SCHEDULES: {since: 12, allow_msg_schedules: true},
} as const

type FixedSettings = {
  since: number
  retention?: string
  mirror?: string
  sources?: string
  sealed?: boolean
  consumer_limits?: Fields
  allow_msg_ttl?: boolean
  allow_msg_counter?: boolean
  allow_msg_schedules?: boolean
}

/**
 * Generates a valid file for `apply`, with the values that people write: units, offsets of time
 * zones, empty texts and null. All files have the same names, so that each one changes what the
 * previous one created.
 *
 * @param random `seeded(1)`
 * @param minor version of the server: 9 for 2.9
 */
export function randomManifest(random: () => number, minor = 15): Manifest {
  const generator = new Generator(random, minor)
  return {
    streams: Object.entries<FixedSettings>(STREAMS)
      .filter(([, {since}]) => since <= minor)
      .map(([name, fixed]) => generator.stream(name, fixed)),
    buckets: [
      generator.bucket('PLAIN'),
      generator.bucket('NEAR', 'mirror'),
      ...(minor >= 10 ? [generator.bucket('BOTH', 'sources')] : []),
    ],
    objects: [generator.objects('FILES')],
  }
}

class Generator {
  private readonly random: () => number
  private readonly minor: number

  constructor(random: () => number, minor: number) {
    this.random = random
    this.minor = minor
  }

  stream(name: string, {since: _, mirror, sources, ...fixed}: FixedSettings): Fields {
    const {some, pick} = this
    const isMirror = mirror !== undefined
    const isPlain = name === 'PLAIN'
    const isStrict = fixed.allow_msg_counter || fixed.allow_msg_schedules
    const perSubject = pick(undefined, undefined, -1, 1, 5, '1k', 0)
    const discard = isStrict ? undefined : pick(undefined, 'old', 'new')

    return present({
      name,
      ...fixed,
      ...(mirror && {mirror: this.origin(mirror)}),
      ...(sources && {sources: [this.origin(sources)]}),
      subjects: (mirror ?? sources) ? undefined : pick([`${name}.>`], [`${name}.*`, `${name}.x.>`]),
      description: some(() => pick('orders', '', null, 'costs $${5}')),
      storage: some(() => pick('memory', 'file'), 0.2),
      discard,
      max_age: some(() => pick('1h', '10s', '30d', '90s', -1, null, '')),
      max_msgs: some(() => pick(-1, 100, '10k', 0, null)),
      max_bytes: some(() => pick(-1, '10MiB', 1_000_000, 0)),
      max_msgs_per_subject: perSubject,
      discard_new_per_subject:
        discard === 'new' && (perSubject === 1 || perSubject === 5) ? some(() => true) : null,
      max_msg_size: isPlain || mirror || sources ? undefined : some(() => pick(-1, '10k', 1000, 0)),
      max_consumers: some(() => pick(-1, 10, 0), 0.1),
      duplicate_window: isMirror
        ? undefined
        : some(() => pick('2s', '5s', sources ? '3s' : '0s', null), 0.2),
      replicas: some(() => pick(1, 0)),
      no_ack: some(() => pick(true, false), 0.1),
      allow_direct: some(() => pick(true, false)),
      mirror_direct: isMirror ? some(() => pick(true, false)) : undefined,
      deny_delete: some(() => pick(true, false), 0.1),
      deny_purge: some(() => pick(false, null), 0.1),
      republish: (mirror ?? sources) ? undefined : some(() => this.republish(`${name}.>`), 0.2),
      ...this.newer(10, () => ({
        compression: some(() => pick('s2', 'none')),
        first_seq: isPlain ? some(() => pick(1, 100, 0), 0.1) : undefined,
        metadata: some(() => pick({owner: 'billing'}, {}, {owner: 'sales', 'cost-center': '5'})),
        subject_transform: isPlain
          ? some(() => ({src: `${name}.*`, dest: `${name}.new.{{wildcard(1)}}`}), 0.1)
          : undefined,
      })),
      subject_delete_marker_ttl: fixed.allow_msg_ttl && some(() => pick('10s', '1h', 0)),
      ...this.newer(12, () => ({
        allow_atomic: isMirror ? undefined : some(() => pick(true, false), 0.1),
      })),
      consumers: this.consumers(mirror ?? sources ?? name, fixed),
    })
  }

  bucket(name: string, origin?: 'mirror' | 'sources'): Fields {
    const {some, pick} = this
    return present({
      name,
      ...(origin && {[origin]: origin === 'mirror' ? 'PLAIN' : ['PLAIN']}),
      description: some(() => pick('settings', '', null)),
      history: some(() => pick(1, 5, 64, null)),
      // A mirror with a shorter TTL than its origin is refused.
      ttl: some(() => pick(...(origin === 'mirror' ? [] : ['1h', '30s', '5m']), -1, null, '')),
      max_bytes: some(() => pick(-1, '10MiB', 0)),
      max_value_size: some(() => pick(-1, '10k', 0)),
      storage: some(() => pick('memory', 'file')),
      replicas: some(() => pick(1, 0)),
      republish: origin === 'mirror' ? undefined : some(() => this.republish(`$KV.${name}.>`), 0.1),
      ...this.newer(10, () => ({
        compression: some(() => pick('s2', 'none', true, false)),
        metadata: some(() => pick({owner: 'billing'}, {})),
      })),
      ...this.newer(11, () => ({
        marker_ttl: origin === 'mirror' ? undefined : some(() => pick('10s', '1h', 0), 0.2),
      })),
    })
  }

  objects(name: string): Fields {
    const {some, pick} = this
    return present({
      name,
      description: some(() => pick('files', '', null)),
      ttl: some(() => pick('1h', '30s', -1, null)),
      max_bytes: some(() => pick(-1, '10MiB', 0)),
      storage: some(() => pick('memory', 'file')),
      ...this.newer(10, () => ({
        compression: some(() => pick('s2', 'none', true)),
        metadata: some(() => pick({owner: 'billing'}, {})),
      })),
    })
  }

  /** @param subject the first token of the subjects that the stream has */
  private consumers(
    subject: string,
    {retention, consumer_limits: limits}: Omit<FixedSettings, 'since'>,
  ): Fields[] {
    if (this.chance(0.3)) return []
    // Consumers of a work queue must not overlap.
    const names = retention === 'workqueue' ? ['PULL'] : ['PULL', 'PUSH', 'LAST']
    return names.map((name) =>
      this.consumer(name, subject, retention === 'workqueue', limits !== undefined),
    )
  }

  private consumer(name: string, subject: string, isQueue: boolean, isLimited: boolean): Fields {
    const {some, pick} = this
    const isPush = name === 'PUSH'
    const ack = isQueue || isLimited ? 'explicit' : pick('explicit', 'explicit', 'all', 'none')
    const isAcknowledged = ack !== 'none'
    const backoff = isAcknowledged
      ? some(() => pick(['5s', '1m'], ['1s'], [], null), 0.2)
      : undefined
    const isPaused = this.minor >= 11 && this.chance(0.1)

    return present({
      name,
      description: some(() => pick('bills', '', null)),
      ack_policy: ack,
      ...(isPush && {
        deliver_subject: pick('out', 'out.x'),
        deliver_group: some(() => pick('group', null), 0.2),
      }),
      ...(isPush && ack !== 'none' && this.chance(0.3)
        ? {flow_control: true, idle_heartbeat: pick('5s', '30s')}
        : {}),
      ...(name === 'LAST' && {
        deliver_policy: 'last_per_subject',
        filter_subject: pick(`${subject}.x`, this.minor < 10 ? `${subject}.x` : `${subject}.>`),
      }),
      ...(name === 'PUSH' && {filter_subject: some(() => pick(`${subject}.x`, null))}),
      ...(name !== 'LAST' && !isQueue && this.start()),
      ack_wait: isAcknowledged ? some(() => pick('30s', '1m', '1h', null, 0, '')) : undefined,
      backoff,
      // Servers up to 2.9 need a limit with a backoff, which a previous file may have set.
      max_deliver: backoff || this.minor < 10 ? 5 : some(() => pick(-1, 5, 0)),
      max_ack_pending: isAcknowledged ? some(() => pick(1, 1000, 100, null, 0)) : undefined,
      replay_policy: some(() => pick('instant', 'original'), 0.2),
      sample_freq: some(() => pick('50', '100%', '', '0'), 0.2),
      headers_only: some(() => pick(true, false), 0.2),
      inactive_threshold: some(() => pick('1h', 0, null), 0.2),
      replicas: some(() => pick(1, 0), 0.2),
      ...(!isPush && {
        max_waiting: some(() => pick(512, 10, 0), 0.2),
        max_batch: some(() => pick(100, 0), 0.2),
        max_expires: some(() => pick('1m', 0), 0.2),
        max_bytes: some(() => pick('1MiB', 0), 0.2),
      }),
      ...this.newer(10, () => ({metadata: some(() => pick({owner: 'billing'}, {}))})),
      ...this.newer(11, () => ({
        pause_until: isPaused
          ? pick('2100-01-02T03:04:05Z', '2100-01-02T03:04:05+02:00', '', null)
          : undefined,
        ...(!isPush && ack === 'explicit' && this.chance(0.1)
          ? {
              priority_policy: 'pinned_client',
              priority_groups: ['a'],
              priority_timeout: some(() => '1m'),
            }
          : {}),
      })),
    })
  }

  private start(): Fields {
    if (this.chance(0.6)) return {}
    return this.pick(
      {deliver_policy: 'new'},
      {deliver_policy: 'last'},
      {deliver_policy: 'by_start_sequence', opt_start_seq: 5},
      // Servers up to 2.9 refuse every update of a consumer with a time.
      ...(this.minor < 10
        ? []
        : [
            {deliver_policy: 'by_start_time', opt_start_time: '2026-01-02T05:00:00+02:00'},
            {deliver_policy: 'by_start_time', opt_start_time: '2026-01-02T03:04:05.120Z'},
          ]),
    )
  }

  private origin(name: string): unknown {
    return this.pick(
      name,
      {name, opt_start_seq: 3},
      {name, opt_start_time: '2026-01-02T05:00:00+02:00'},
      {name, ...(this.minor >= 10 && {filter_subject: `${name}.x`})},
    )
  }

  private republish(subjects: string): Fields {
    return this.pick(
      {dest: 'copy.>'},
      {src: subjects, dest: 'copy.>'},
      {dest: 'copy.>', headers_only: true},
    )
  }

  private readonly chance = (probability: number): boolean => this.random() < probability

  private readonly pick = <const T extends unknown[]>(...values: T): T[number] =>
    values[Math.floor(this.random() * values.length)]

  /** Calls `value` only sometimes. */
  private readonly some = <T>(value: () => T, probability = 0.35): T | undefined =>
    this.chance(probability) ? value() : undefined

  /** Fields that servers have since 2.`minor`. */
  private readonly newer = (minor: number, fields: () => Fields): Fields =>
    this.minor >= minor ? fields() : {}
}

const present = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
