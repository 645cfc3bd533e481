import {expect} from 'vitest'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {publishOne} from '#core/jetstream/publish/one.ts'
import {Composer} from '#core/message/composer.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type Scenario, sweep} from '#support/faults/sweep.ts'
import type {Context, Trial} from '#support/faults/trial.ts'
import {findObject} from '#topics/object/find.ts'
import {putObject} from '#topics/object/put.ts'
import {readObject} from '#topics/object/read.ts'
import type {UploadSource} from '#topics/object/source.ts'
import type {PublishFlags} from '#topics/publish/flags.ts'
import {type PublishRecord, publishToStream} from '#topics/publish/store.ts'

const BODIES = ['m1', 'm2', 'm3', 'm4']

const one: Scenario = {
  name: 'one message is stored',
  async play(trial) {
    const {stream} = trial
    await stream.create(0)
    const message = {subject: `${stream.prefix}.a`, data: Buffer.from('m1')}
    const ack = await trial.run(({api}) => publishOne(api, message))

    const stored = await stream.read()
    if (ack || stored.length > 0) expect(stored).toEqual(['m1'])
    if (!ack && stored.length > 0) expect(trial.error?.message).toContain('may or may not')
  },
}

/** Publishes like `nats publish --jetstream`, with all messages in flight together. */
async function publish(trial: Trial, given: Partial<PublishFlags>) {
  const {header} = given
  const subject = `${trial.stream.prefix}.m{{Count}}`
  const composer = new Composer({
    subject,
    body: 'm{{Count}}',
    header,
    framing: 'eof',
    reporter: SILENT,
  })
  // Lines of stdin are pipelined, while few copies of an argument are not.
  Object.assign(composer, {single: false})

  const flags = {count: BODIES.length, quiet: true, ...given} as PublishFlags
  const records: PublishRecord[] = []
  await trial.run(({api, reporter, interrupt}) => {
    const output = {reporter, emit: (record: PublishRecord) => records.push(record)}
    return publishToStream(api, composer, flags, {
      output,
      signal: interrupt,
      reconnectTimeout: api.timeout,
    })
  })
  return {records, stored: await trial.stream.read()}
}

const pipelined = (name: string, flags: Partial<PublishFlags>): Scenario => ({
  name,
  async play(trial) {
    await trial.stream.create(0)
    const {records, stored} = await publish(trial, flags)

    expect(stored, 'each message at most once').toEqual([...new Set(stored)])
    for (const {seq, subject} of records.filter(({error}) => !error)) {
      expect(stored[Number(seq) - 1], 'an acknowledged message').toBe(subject!.split('.').at(-1))
    }
    if (!trial.error) expect(stored.toSorted()).toEqual(BODIES)

    // A connection keeps the order, so only `late` can change it.
    const isOvertaken = trial.faults.some(({kind, side}) => kind === 'late' && side === 'client')
    const isAccepted =
      flags['keep-going'] && trial.warnings.some(({text}) => text.startsWith('Out of order'))
    if (!trial.error && !isOvertaken && !isAccepted) expect(stored).toEqual(BODIES)
  },
})

const batch: Scenario = {
  name: 'an atomic batch is stored',
  isNew: true,
  async play(trial) {
    await trial.stream.create(0, {allow_atomic: true})
    const {stored} = await publish(trial, {atomic: true})

    if (!trial.error || stored.length > 0) expect(stored).toEqual(BODIES)
    if (trial.error && stored.length > 0) expect(trial.error.message).toContain('may or may not')
  },
}

const CONTENT = BODIES.join('')

const source: UploadSource = {
  what: 'the test',
  isRepeatable: true,
  async *read() {
    yield {buffer: Buffer.from(CONTENT), size: CONTENT.length, pieces: 0}
  },
  async [Symbol.asyncDispose]() {},
}

async function createBucket({stream}: Trial): Promise<void> {
  stream.name = `OBJ_${stream.bucket}`
  stream.prefix = `$O.${stream.bucket}`
  await stream.create(0, {allow_rollup_hdrs: true})
}

function upload({stream}: Trial, {api, reporter, interrupt}: Context) {
  const object = {bucket: stream.bucket, name: 'a', chunkSize: 3}
  const announcement = Announcement.forOwnData(stream.name)
  return putObject(api, source, object, {announcement, signal: interrupt, reporter})
}

/** The content of the object, going by its metadata; undefined if there is none. */
async function readStored({stream, client}: Trial): Promise<string | undefined> {
  const get = (query: object) =>
    client.api(`STREAM.MSG.GET.${stream.name}`, query).then(
      ({message}) => ({seq: message.seq, text: atob(message.data)}),
      () => undefined,
    )
  const meta = await get({last_by_subj: `${stream.prefix}.M.>`})
  if (!meta) return undefined

  const next_by_subj = `${stream.prefix}.C.${JSON.parse(meta.text).nuid}`
  let content = ''
  for (let chunk = await get({seq: 1, next_by_subj}); chunk;) {
    content += chunk.text
    chunk = await get({seq: chunk.seq + 1, next_by_subj})
  }
  return content
}

const putting: Scenario = {
  name: 'an object is stored',
  async play(trial) {
    await createBucket(trial)
    await trial.run((context) => upload(trial, context))

    const stored = await readStored(trial)
    if (!trial.error || stored !== undefined) expect(stored).toBe(CONTENT)
  },
}

const getting: Scenario = {
  name: 'an object is read',
  async play(trial) {
    const {stream, client} = trial
    await createBucket(trial)
    const meta = {name: 'a', bucket: stream.bucket, nuid: 'N', size: CONTENT.length, chunks: 4}
    await client.store([
      ...BODIES.map((body) => ({subject: `${stream.prefix}.C.N`, body})),
      {subject: `${stream.prefix}.M.YQ==`, body: JSON.stringify(meta)},
    ])

    let content = ''
    await trial.run(async ({api, reporter, interrupt}) => {
      const stored = await findObject(api, stream.bucket, 'a')
      const write = (bytes: Buffer) => {
        content += bytes
      }
      await readObject(api, stored, {write}, {ignoreDigest: true}, {signal: interrupt, reporter})
    })
    expect(content).toBe(trial.error ? CONTENT.slice(0, content.length) : CONTENT)
  },
}

const WITH_IDS = {header: ['Nats-Msg-Id:{{Count}}']}

await sweep([
  one,
  pipelined('pipelined messages are stored', {}),
  pipelined('pipelined messages with IDs are stored', WITH_IDS),
  pipelined('pipelined messages are stored with --keep-going', {...WITH_IDS, 'keep-going': true}),
  batch,
  putting,
  getting,
])
