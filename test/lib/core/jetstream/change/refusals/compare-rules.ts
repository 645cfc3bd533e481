import {afterEach, beforeAll, expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {ApiError} from '#core/jetstream/api/api-error.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {type StreamConfig, streamNames} from '#core/jetstream/api/streams.ts'
import {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'
import {CONSUMER_EXAMPLES, type Example, STREAM_EXAMPLES} from './examples.ts'

export const toStream = (settings = {}) =>
  ({name: 'S', subjects: ['s.*'], storage: 'memory', ...settings}) as StreamConfig
export const toConsumer = (settings: object) =>
  ({durable_name: 'C', ack_policy: 'explicit', ...settings}) as ConsumerConfig

/** Tests that a dry run refuses the examples as this server does. */
export function testRules(server: ServerVersion | 'cluster'): void {
  let api: JetStreamApi
  let client: Client
  beforeAll(async () => {
    const {url} =
      server === 'cluster'
        ? (await startCluster(3))[0]!
        : await startServer({jetstream: true, version: server})
    api = new JetStreamApi(await connectAsCommand(url), {timeout: 10_000})
    client = await connectTo(url)
  })
  afterEach(async () => {
    for (const name of await streamNames(api)) await client.api(`STREAM.DELETE.${name}`)
  })

  const applies = ({servers}: Example) => servers?.includes(server) ?? server !== 'cluster'
  const addConsumer = (settings: object) =>
    client.api('CONSUMER.CREATE.S.N', {
      stream_name: 'S',
      config: toConsumer({...settings, durable_name: 'N'}),
    })

  /** Expects the same error code from a dry run and the server, and returns whether they accept. */
  async function isAccepted(
    check: (dryRun: DryRun) => Promise<void>,
    subject: string,
    payload: object,
  ) {
    const predicted = await check(await DryRun.begin(api)).catch(
      (error: ApiError) => error.errCode ?? error,
    )
    const response = await client.nc.request(`$JS.API.${subject}`, JSON.stringify(payload), {
      timeout: 10_000,
    })
    const {error} = response.json<{error?: {err_code: number; description: string}}>()
    expect(predicted, error?.description).toBe(error?.err_code)
    return !error
  }

  test.each(STREAM_EXAMPLES.filter(applies))('stream %j', async ({refused, correction}) => {
    const create = (config: StreamConfig) =>
      isAccepted((dryRun) => dryRun.simulateCreateStream(config), 'STREAM.CREATE.S', config)
    expect(await create(toStream(refused))).toBe(false)
    expect(await create(toStream({...refused, ...correction}))).toBe(true)
  })

  test.each(CONSUMER_EXAMPLES.filter(applies))('consumer %j', async (example) => {
    const {refused, correction, stream, neighbour} = example
    await client.api('STREAM.CREATE.S', toStream(stream))
    if (neighbour) await addConsumer(neighbour)

    const create = (config: ConsumerConfig) =>
      isAccepted(
        (dryRun) => dryRun.simulateSaveConsumer('S', config),
        `CONSUMER.CREATE.S.${config.name ?? 'C'}`,
        {
          stream_name: 'S',
          config,
        },
      )
    expect(await create(toConsumer(refused))).toBe(false)
    expect(await create(toConsumer({...refused, ...correction}))).toBe(true)
  })

  test.each(server === '2.9' ? [] : ['max_ack_pending', 'inactive_threshold'])(
    'a limit for %s below that of a consumer',
    async (field) => {
      const limits: Record<string, number> = {max_ack_pending: 5, inactive_threshold: 600e9}
      await client.api('STREAM.CREATE.S', toStream())
      await addConsumer(limits)

      const update = (config: StreamConfig) =>
        isAccepted(
          (dryRun) => dryRun.simulateUpdateStream(toStream(), config),
          'STREAM.UPDATE.S',
          config,
        )
      expect(
        await update(toStream({consumer_limits: {...limits, [field]: limits[field]! - 1}})),
      ).toBe(false)
      const single = toStream({consumer_limits: {[field]: limits[field]}})
      expect(await update(single)).toBe(server !== '2.10')
      expect(await update(toStream({consumer_limits: limits}))).toBe(true)
    },
  )
}
