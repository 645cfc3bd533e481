// A task is something that an application does, such as `consume:ORDERS/PACKER`. Its subjects are
// those that nats.go (both APIs), nats.js and both command lines use for it.

/** `pub` has requests, which need an inbox for their replies. */
export type Needs = {pub?: string[]; sub?: string[]; replies?: boolean}
export type Task = {
  /** The placeholders after the colon. One in brackets is optional. */
  form: string
  summary: string
  /** Gets the values of the placeholders. */
  needs(name: string, part?: string): Needs
}

const api = (...subjects: string[]) => subjects.map((subject) => `$JS.API.${subject}`)
/**
 * Newer servers can put a domain and an account before the names. With fewer tokens, that form would
 * also match the short form of every other consumer, and `+NXT` would fetch its messages.
 */
const acknowledging = (stream: string, consumer = '*') => [
  `$JS.ACK.${stream}.${consumer}.*.*.*.*.*`,
  `$JS.ACK.*.*.${stream}.${consumer}.*.*.*.*.>`,
]

/** Gets, and temporary consumers. With `only`, just the requests that have it in their subject. */
const reading = (stream: string, only?: string) => [
  ...api('STREAM.NAMES', `STREAM.INFO.${stream}`, `DIRECT.GET.${stream}.${only ?? '>'}`),
  ...(only
    ? api(`CONSUMER.CREATE.${stream}.*.${only}`)
    : api(
        `DIRECT.GET.${stream}`,
        `STREAM.MSG.GET.${stream}`,
        `CONSUMER.CREATE.${stream}`,
        `CONSUMER.CREATE.${stream}.>`,
        `CONSUMER.MSG.NEXT.${stream}.*`,
      )),
  ...api(`CONSUMER.INFO.${stream}.*`, `CONSUMER.DELETE.${stream}.*`),
  `$JS.FC.${stream}.>`,
  `$JS.FC.*.*.${stream}.>`,
]
// nats.js asks for `INFO` before it opens a store, or a bucket with `create`.
const readingKeys = (bucket: string, keys?: string) => [
  ...api('INFO'),
  ...reading(`KV_${bucket}`, keys && `$KV.${bucket}.${keys}`),
]
const readingObjects = (bucket: string) => [...api('INFO'), ...reading(`OBJ_${bucket}`)]

export const TASKS: Record<string, Task> = {
  publish: {
    form: 'SUBJECT',
    summary: 'Publish, also into a stream, and send requests',
    needs: (subject) => ({pub: [subject]}),
  },
  subscribe: {
    form: 'SUBJECT',
    summary: 'Subscribe, without publishing',
    needs: (subject) => ({sub: [subject]}),
  },
  serve: {
    form: 'SUBJECT',
    summary: 'Subscribe and answer requests, also as a service',
    needs: (subject) => ({sub: [subject, '$SRV.>'], replies: true}),
  },
  consume: {
    form: 'STREAM/CONSUMER',
    summary: 'Fetch from an existing pull consumer, and acknowledge',
    needs: (stream, consumer) => ({
      pub: [
        // Libraries look up the stream first, by its name or by a subject.
        ...api('STREAM.NAMES', `STREAM.INFO.${stream}`),
        ...api(`CONSUMER.INFO.${stream}.${consumer}`, `CONSUMER.MSG.NEXT.${stream}.${consumer}`),
        ...acknowledging(stream, consumer),
      ],
    }),
  },
  'read-stream': {
    form: 'STREAM',
    summary: 'Read all messages; this can also use and delete all its consumers',
    needs: (stream) => ({pub: [...reading(stream), ...acknowledging(stream)]}),
  },
  'read-kv': {
    form: 'BUCKET[/KEYS]',
    summary: 'Get and watch all keys, one key, or those below a prefix (eu.>)',
    needs: (bucket, keys) => ({pub: readingKeys(bucket, keys)}),
  },
  'write-kv': {
    form: 'BUCKET[/KEYS]',
    summary: 'Read these keys, and put and delete them',
    needs: (bucket, keys) => ({
      pub: [`$KV.${bucket}.${keys ?? '>'}`, ...readingKeys(bucket, keys)],
    }),
  },
  'read-objects': {
    form: 'BUCKET',
    summary: 'Get, list and watch objects',
    needs: (bucket) => ({pub: readingObjects(bucket)}),
  },
  'write-objects': {
    form: 'BUCKET',
    summary: 'Read objects, and put and delete them',
    needs: (bucket) => ({
      pub: [`$O.${bucket}.>`, ...api(`STREAM.PURGE.OBJ_${bucket}`), ...readingObjects(bucket)],
    }),
  },
  'set-up': {
    form: 'STREAM[/CONSUMER]',
    summary: 'Create and edit a stream (or KV_NAME, OBJ_NAME) and its consumers, or one consumer',
    needs: (stream, consumer) => ({
      pub: [
        ...api('INFO', `STREAM.INFO.${stream}`),
        ...(consumer ? [] : api(`STREAM.CREATE.${stream}`, `STREAM.UPDATE.${stream}`)),
        ...api(`CONSUMER.INFO.${stream}.${consumer ?? '*'}`),
        ...api(`CONSUMER.CREATE.${stream}.${consumer ?? '*'}`),
        ...api(`CONSUMER.CREATE.${stream}.${consumer ?? '*'}.>`),
        ...api(`CONSUMER.DURABLE.CREATE.${stream}.${consumer ?? '*'}`),
      ],
    }),
  },
  monitor: {
    form: '',
    summary: 'List and inspect streams, consumers and services, without their messages',
    needs: () => ({
      pub: [
        ...api('INFO', 'STREAM.NAMES', 'STREAM.LIST', 'STREAM.INFO.*'),
        ...api('CONSUMER.NAMES.*', 'CONSUMER.LIST.*', 'CONSUMER.INFO.*.*'),
        '$SYS.REQ.USER.INFO',
        '$SRV.>',
      ],
    }),
  },
}

/** `consume:STREAM/CONSUMER` */
export const formatUsage = (name: string, {form}: Task): string => (form ? `${name}:${form}` : name)

export const TASK_HELP = Object.entries(TASKS)
  .map(([name, task]) => `- ${formatUsage(name, task)}: ${task.summary}`)
  .join('\n')
