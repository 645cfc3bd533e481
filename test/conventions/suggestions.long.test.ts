import {describe, expect, test} from 'vitest'
import type {UsageError} from '#core/base/errors.ts'
import {type FlagShape, flagTable} from '#core/base/flag-words.ts'
import {COMMAND_SYNONYMS, FLAG_SYNONYMS} from '#core/base/synonyms.ts'
import {flagTableWithAliases} from '#core/flags/aliases.ts'
import type {DeclaredFlags} from '#core/flags/facts.ts'
import {BUCKET_FIELDS} from '#core/jetstream/bucket/fields.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import type {Fields} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {findField, suggestFields} from '#core/jetstream/hints/fields.ts'
import {commands, globalFlags, typed} from '#support/program/build.ts'
import {commandClasses, parseWith} from '#support/program/classes.ts'
import {startServer} from '#support/servers/server.ts'

const toTable = (flags: object) => flagTable(flags as {[name: string]: FlagShape})
const classes = new Map(commandClasses)
const tables = new Map(commands.map((command) => [typed(command), toTable(command.flags)]))
const hasFlag = (command: string, name?: string) => tables.get(command)!.has(`--${name}`)

const findAlias = (command: string, name: string) =>
  flagTableWithAliases(classes.get(command)!.flags as DeclaredFlags).get(`--${name}`)?.name

/** The flag if the command accepts the name, otherwise the first line of the hint. */
async function tryFlag(command: string, name: string): Promise<string> {
  if (hasFlag(command, name)) return `--${name}`
  const flag = findAlias(command, name)
  if (flag) return `--${flag}`

  const error = await parseWith(classes.get(command)!, [`--${name}`]).catch((error) => error)
  return (error as UsageError).hint!.split('\n')[0]!.replace(/^did you mean (.*)\?$/, '$1')
}

const listFields = (fields: Fields, parent = ''): {path: string; flag?: string}[] =>
  Object.entries(fields).flatMap(([name, {kind, flag}]) => [
    {path: parent + name, flag},
    ...(!flag && typeof kind === 'object' && 'fields' in kind
      ? listFields(kind.fields, `${name}.`)
      : []),
  ])

const toCamelCase = (path: string) => path.replace(/[_.](.)/g, (_, letter) => letter.toUpperCase())
const ANSWER = /^--|cannot be changed|is a setting of|no flag for|is an argument|^use: nats/

describe.each([
  ['stream', STREAM_FIELDS as Fields, ['add', 'edit', 'copy']],
  ['consumer', CONSUMER_FIELDS, ['add', 'edit', 'copy']],
  ['kv', BUCKET_FIELDS, ['add', 'edit']],
  ['object', BUCKET_FIELDS, ['add', 'edit']],
])('%s', (topic, fields, verbs) => {
  const siblings = [STREAM_FIELDS, BUCKET_FIELDS, CONSUMER_FIELDS].map((one) => listFields(one))

  test.each(verbs)('%s leads from every name of a field to its flag', async (verb) => {
    const command = `${topic} ${verb}`
    const related = topic === 'consumer' ? [] : siblings.slice(0, 2).flat()
    // For buckets, allow_msg_ttl shares its flag with another field.
    for (const {path, flag} of listFields(fields)) {
      const others = related.filter((other) => other.path === path && path !== 'allow_msg_ttl')
      const names = [path, path.replace(/[_.]/g, '-'), toCamelCase(path)]
      for (const name of [...names, ...others.flatMap((other) => other.flag ?? [])]) {
        const answer = await tryFlag(command, name)
        const table = tables.get(command)!
        if (hasFlag(command, flag)) expect.soft(table.get(answer)?.name, name).toBe(flag)
        else expect.soft(answer, name).toMatch(ANSWER)
      }
    }
  })

  test.each(verbs)('%s accepts the name of a field in place of its flag', (verb) => {
    const command = `${topic} ${verb}`
    for (const {path, flag} of listFields(fields)) {
      if (!hasFlag(command, flag) || (path === 'allow_msg_ttl' && topic === 'kv')) continue
      expect.soft(findAlias(command, path), path).toBe(flag)
      expect.soft(findAlias(command, path.replace(/[_.]/g, '-')), path).toBe(flag)
    }
  })

  test('has an answer for the flags of all siblings', async () => {
    for (const {flag} of siblings.flat()) {
      if (flag) expect.soft(await tryFlag(`${topic} add`, flag), flag).toMatch(ANSWER)
    }
  })

  test('edit explains every setting that only add has', async () => {
    const general = ['defaults', 'output', 'update', 'validate']
    for (const name of Object.keys(classes.get(`${topic} add`)!.flags!)) {
      if (hasFlag(`${topic} edit`, name) || general.includes(name)) continue
      const answer = await tryFlag(`${topic} edit`, name)
      expect.soft(answer, name).toMatch(/cannot be changed|--config$|^use: nats/)
    }
  })
})

test('in a file, flags and other spellings lead to their fields', () => {
  for (const fields of [STREAM_FIELDS, CONSUMER_FIELDS]) {
    for (const {path, flag = path} of listFields(fields)) {
      expect.soft(findField(toCamelCase(path), fields)).toBe(path)
      expect.soft(findField(flag, fields)).toBe(path)
    }
  }
  expect(suggestFields(['ttl', 'sources[0].filter', 'subjcts', 'zebra'], STREAM_FIELDS)).toBe(
    'did you mean max_age for ttl, filter_subject for filter, subjects for subjcts?',
  )
})

test('the labels of info lead to their flags', async () => {
  const {nats} = await startServer({jetstream: true})
  const republish = '--republish-source > --republish-destination'
  const lines = [
    `stream add A --defaults --subjects a.* --compression s2 --first-sequence 5 --persist-mode async --subject-del-markers-ttl 1h --limit-consumer-inactive 1h --limit-consumer-max-pending 9 --transform-source a.* --transform-destination a.b ${republish} r.>`,
    'stream add B --defaults --mirror A --allow-mirror-direct',
    'consumer add A C --defaults --pull --filter a.b --max-deliver 20 --backoff linear --sample 5 --headers-only --max-pull-batch 5 --max-pull-expire 1m --max-pull-bytes 999 --memory --replicas 1 --pause 1h --pinned-groups g --pinned-ttl 1m',
    'consumer add A D --defaults --ack explicit --target t --deliver-group g --bps 9999 --heartbeat 5s --flow-control',
    `kv add K --marker-ttl 1h ${republish} k.> --republish-headers`,
    'object add O',
  ]
  const NO_SETTING = /^(Values Stored|Backing Store Kind|JetStream Stream|(Bucket )?Size|Objects)$/

  const answers = new Set<string>()
  for (const line of lines) {
    const [topic] = line.split(' ')
    const {stdout, code} = await nats(line)
    expect(code).toBe(0)
    const [settings = ''] = stdout.split(/^(?:State|Cluster Information|Mirror Information):/m)
    for (const [, label = ''] of settings.matchAll(/^ +([A-Z][\w -]+): /gm)) {
      if (NO_SETTING.test(label)) continue
      const answer = await tryFlag(`${topic} add`, label.toLowerCase().replaceAll(' ', '-'))
      answers.add(`${topic} ${label}: ${answer}`)
    }
  }
  expect([...answers].join('\n')).toMatchInlineSnapshot(`
    "stream Subjects: --subjects
    stream Replicas: --replicas
    stream Storage: --storage
    stream Persistence Mode: --persist-mode
    stream Compression: --compression
    stream First Sequence: --first-sequence
    stream Subject Transform: --transform-source or --transform-destination
    stream Republishing: --republish-destination
    stream Retention: --retention
    stream Acknowledgments: --ack
    stream Discard Policy: --discard
    stream Duplicate Window: --dupe-window
    stream Direct Get: --allow-direct
    stream Allows Atomic Batch Publish: --allow-batch
    stream Allows Fast Batch Publish: --allow-fast
    stream Allows Counters: --allow-counter
    stream Allows Msg Delete: --no-deny-delete
    stream Allows Per-Message TTL: --allow-msg-ttl
    stream Allows Purge: --no-deny-purge
    stream Allows Schedules: --allow-schedules
    stream Subject Delete Markers TTL: --subject-del-markers-ttl
    stream Allows Rollups: --allow-rollup
    stream Maximum Messages: --max-msgs
    stream Maximum Per Subject: --max-msgs-per-subject
    stream Maximum Bytes: --max-bytes
    stream Maximum Age: --max-age
    stream Maximum Message Size: --max-msg-size
    stream Maximum Consumers: --max-consumers
    stream Consumer Inactive Threshold: --limit-consumer-inactive
    stream Consumer Max Ack Pending: --limit-consumer-max-pending
    stream Mirror Direct Get: --allow-mirror-direct
    stream Mirror: --mirror
    consumer Name: the name is an argument
    consumer Pull Mode: --pull
    consumer Filter Subject: --filter
    consumer Deliver Policy: --deliver
    consumer Ack Policy: --ack
    consumer Ack Wait: --wait
    consumer Replay Policy: --replay
    consumer Maximum Deliveries: --max-deliver
    consumer Sampling Rate: --sample
    consumer Max Ack Pending: --max-pending
    consumer Max Waiting Pulls: --max-waiting
    consumer Headers Only: --headers-only
    consumer Inactive Threshold: --inactive-threshold
    consumer Max Pull Expire: --max-pull-expire
    consumer Max Pull Batch: --max-pull-batch
    consumer Max Pull MaxBytes: --max-pull-bytes
    consumer Backoff: --backoff
    consumer Replicas: --replicas
    consumer Memory Storage: --memory
    consumer Paused Until Deadline: --pause
    consumer Priority Policy: --pinned-groups or --overflow-groups or --prioritized-groups
    consumer Priority Groups: --pinned-groups or --overflow-groups or --prioritized-groups
    consumer Pinned TTL: --pinned-ttl
    consumer Delivery Subject: --target
    consumer Deliver Queue Group: --deliver-group
    consumer Rate Limit: --bps
    consumer Idle Heartbeat: --heartbeat
    consumer Flow Control: --flow-control
    kv Bucket Name: give BUCKET as an argument, without a flag
    kv History Kept: --history
    kv Compressed: --compress
    kv Per-Key TTL Supported: --marker-ttl
    kv Limit Marker TTL: --marker-ttl
    kv Maximum Bucket Size: --max-bucket-size
    kv Maximum Value Size: --max-value-size
    kv Maximum Age: --ttl
    kv Storage: --storage
    kv Republishing Headers: --republish-headers
    object Bucket Name: give BUCKET as an argument, without a flag
    object Replicas: --replicas
    object TTL: --ttl
    object Sealed: use: nats object seal
    object Maximum Bucket Size: --max-bucket-size
    object Storage: --storage"
  `)
})

test('synonyms lead to flags, arguments and commands that exist', () => {
  const known = [
    ...[...tables.values(), toTable(globalFlags)].flatMap((table) => [...table.keys()]),
    ...commands.flatMap(({args}) => Object.keys(args).map((name) => name.toUpperCase())),
  ]
  expect(Object.keys(FLAG_SYNONYMS).filter((ours) => !known.includes(ours.split(' ')[0]!))).toEqual(
    [],
  )

  const exists = (line: string) =>
    commands.some((command) => ` ${typed(command)} `.includes(` ${line.replace(/ [^a-z].*/, '')} `))
  expect(Object.keys(COMMAND_SYNONYMS).filter((line) => !exists(line))).toEqual([])
})

test('a long flag with one dash is not taken for the name of a server', async () => {
  const parse = (...argv: string[]) => parseWith(classes.get('stream ls')!, argv)
  await expect(parse('-json')).rejects.toMatchObject({hint: 'did you mean --json?'})
  await expect(parse('-server', 'a')).rejects.toMatchObject({hint: 'did you mean --server?'})
  expect((await parse('-jslocalhost')).flags).toMatchObject({json: true, server: 'localhost'})
})
