import {describe, expect, test} from 'vitest'
import type {Json} from '#core/base/json.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '#support/lifetime.ts'
import {applyPlanned} from '#support/run/apply.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import type {ApplyOutcome} from '#topics/apply/perform/apply.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
const connection = await openConnection(resolveSettings({server: url}, {}), {
  reporter: SILENT,
  lost: () => {},
})
atEnd(() => closeConnection(connection, 1000))

/**
 * An API that refuses some requests after the stream S was deleted. Its timeout only limits their
 * repetition. `meanwhile` is called during each rehearsal.
 */
class RefusingApi extends JetStreamApi {
  isDeleted = false
  refuses = (_subject: string, _payload: Json) => false
  meanwhile = async () => {}

  /** Each change of a plan has its own reporter. */
  override with(changes: Parameters<JetStreamApi['with']>[0]): JetStreamApi {
    return changes.reporter ? this : super.with(changes)
  }

  override async request<T extends object>(subject: string, payload?: object): Promise<T> {
    if (this.isDeleted && this.refuses(subject, (payload ?? {}) as Json)) throw new Error('refused')
    const answer = await super.request<T>(subject, payload, 10_000)
    this.isDeleted ||= subject === 'STREAM.DELETE.S'
    if (subject.startsWith('STREAM.CREATE.nats-apply-')) await this.meanwhile()
    return answer
  }
}

const putConsumer = (name: string, fields: Json = {}) =>
  client.api(`CONSUMER.CREATE.S.${name}`, {
    stream_name: 'S',
    config: {name, durable_name: name, ack_policy: 'explicit', max_deliver: 7, ...fields},
  })

type Options = Partial<Pick<RefusingApi, 'refuses' | 'meanwhile'>> & {
  /** The wanted fields of S and its consumer C. */
  stream?: Json
  consumer?: Json
  /** Called after the plan. */
  planned?: () => Promise<unknown>
}

/** Creates S again with other storage, and returns the outcome for it. */
async function recreate({
  stream = {storage: 'memory'},
  consumer = {max_deliver: 9},
  planned,
  ...hooks
}: Options): Promise<ApplyOutcome> {
  await client.api('STREAM.DELETE.S').catch(() => {})
  await client.createStream('S', {description: 'by hand', max_msgs: 100})
  for (const name of ['C', 'D']) await putConsumer(name)
  await client.storeNumbers('s.a', 5)

  const api = Object.assign(new RefusingApi(connection, {timeout: 100}), hooks)
  const consumers = new Map([['C', {config: consumer}]])
  const {changes} = await planChanges(api, new Map([['S', {config: stream, consumers}]]), {})
  await planned?.()

  const outcomes = await applyPlanned(api, changes)
  return outcomes.find(({change}) => change.action === 'recreate')!
}

const limitsOf = async () => {
  const {consumers} = await client.api('CONSUMER.LIST.S')
  return Object.fromEntries(
    consumers.map(({name, config}: {name: string; config: Json}) => [name, config.max_deliver]),
  )
}

test('restores the old configuration and all consumers if the new one is refused after the deletion', async () => {
  const {status, error} = await recreate({
    refuses: (subject, {storage}) => subject === 'STREAM.CREATE.S' && storage === 'memory',
  })
  expect({status, error}).toEqual({
    status: 'failed',
    error:
      'could not be created again; its old configuration was restored, but without 5 messages and the positions of 2 consumers: refused',
  })

  const {config, state} = await client.api('STREAM.INFO.S')
  expect(config).toMatchObject({storage: 'file', description: 'by hand', max_msgs: 100})
  expect(state.messages).toBe(0)
  expect(await limitsOf()).toEqual({C: 7, D: 7})
})

test('reports the lost messages also if a consumer of the restored stream is refused', async () => {
  const {error} = await recreate({
    refuses: (subject, {storage}) =>
      (subject === 'STREAM.CREATE.S' && storage === 'memory') || subject === 'CONSUMER.CREATE.S.D',
  })
  expect(error).toBe(
    'could not be created again; its old configuration was restored, but without 5 messages and the positions of 2 consumers: refused; consumer D is deleted, because it could not be created again: refused',
  )
  expect(await limitsOf()).toEqual({C: 7})
})

test('restores a consumer whose new configuration is refused after the deletion', async () => {
  const refuses = (subject: string, {config}: Json) =>
    subject === 'CONSUMER.CREATE.S.C' && (config as Json).max_deliver === 9
  const {status, error} = await recreate({refuses})
  expect(status).toBe('failed')
  expect(error).toBe(
    'consumer C has its old configuration, because it could not be created again: refused',
  )
  expect((await client.api('STREAM.INFO.S')).config.storage).toBe('memory')
  expect(await limitsOf()).toEqual({C: 7, D: 7})
})

test('returns a file for apply if nothing can be restored', async () => {
  const {error, deleted} = await recreate({
    refuses: (subject) => /^(STREAM|CONSUMER)/.test(subject),
  })
  expect(error).toContain(
    'deleted, along with 5 messages and the positions of 2 consumers, and could not be created again',
  )

  const applied = await nats('apply -f - --yes', {stdin: JSON.stringify(deleted)})
  expect(applied).toMatchObject({code: 0, stderr: ''})
  expect((await client.api('STREAM.INFO.S')).config).toMatchObject({
    storage: 'file',
    description: 'by hand',
  })
  expect(await limitsOf()).toEqual({C: 7, D: 7})
})

describe('deletes nothing if somebody else changes', () => {
  const GOT_CONSUMERS = 'consumers were added meanwhile, which this would delete'
  const C_CHANGED = 'not deleted, because its consumer C was changed meanwhile'
  const addConsumer = () => putConsumer('NEW')
  const editC = () => putConsumer('C', {max_deliver: 8})

  test.each<[string, Options, string, Json]>([
    [
      'the number of consumers after the plan',
      {planned: addConsumer},
      GOT_CONSUMERS,
      {C: 7, D: 7, NEW: 7},
    ],
    [
      'the number of consumers during the check',
      {meanwhile: addConsumer},
      GOT_CONSUMERS,
      {C: 7, D: 7, NEW: 7},
    ],
    ['a consumer in the files', {planned: editC}, C_CHANGED, {C: 8, D: 7}],
    [
      'a consumer in the files by deleting it',
      {planned: () => client.api('CONSUMER.DELETE.S.C')},
      C_CHANGED,
      {D: 7},
    ],
    [
      'another consumer during the check',
      {meanwhile: () => putConsumer('D', {max_deliver: 8})},
      'not deleted, because its consumers were changed meanwhile',
      {C: 7, D: 8},
    ],
    [
      'a consumer that is to be created again, during the check',
      {stream: {}, consumer: {deliver_policy: 'new'}, meanwhile: editC},
      'it was changed meanwhile',
      {C: 8, D: 7},
    ],
  ])('%s', async (_, options, error, consumers) => {
    expect(await recreate(options)).toMatchObject({status: 'failed', error, isTemporary: true})
    expect((await client.api('STREAM.INFO.S')).state.messages).toBe(5)
    expect(await limitsOf()).toEqual(consumers)
  })
})
