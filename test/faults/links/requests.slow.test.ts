import {expect} from 'vitest'
import {describeError, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import type {Direction} from '#support/faults/links/cases.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import type {LinkTrial} from '#support/faults/links/trial.ts'

/** Timers look at the connection only now and then. */
const SLACK_MS = 500

const isHealthy: LinkScenario['fits'] = ({isCut}) => !isCut

/** Returns a function that puts a message of the load on the link. */
async function openTraffic({client, load}: LinkTrial, api: JetStreamApi, direction: Direction) {
  const body = Buffer.alloc(load.size)
  if (direction === 'up') return () => api.connection.publish('traffic', body)

  api.connection.subscribe('traffic', {callback() {}})
  await api.connection.flush()
  return () => client.nc.publish('traffic', body)
}

/** Puts the whole load on the link. */
async function sendBacklog(trial: LinkTrial, api: JetStreamApi, direction: Direction) {
  const send = await openTraffic(trial, api, direction)
  for (let i = 0; i < trial.load.count; i++) send()
  await trial.clock.holdFor(trial.client.nc.flush())
}

/** The exit code of a request that fails, and the milliseconds until then. */
async function measureFailure(request: Promise<unknown>) {
  const start = performance.now()
  const exitCode = await request.then(
    () => 0,
    (error) => describeError(error).exitCode,
  )
  return {exitCode, ms: performance.now() - start}
}

const behindData = (name: string, direction: Direction): LinkScenario => ({
  name,
  direction,
  fits: isHealthy,
  async play(trial) {
    await trial.stream.create(3)
    const info = await trial.run(async ({api}) => {
      await sendBacklog(trial, api, direction)
      const [found] = await Promise.all([
        streamInfo(api, trial.stream.name),
        api.connection.flush(),
      ])
      return found
    })
    expect(info?.state.messages).toBe(3)
  },
})

/** With `isAfterData`, the link has carried the load, which must not buy the server more time. */
const silent = (name: string, direction: Direction, isAfterData: boolean): LinkScenario => ({
  name,
  direction,
  fits: ({isCut, load}) => !isCut && (isAfterData || load === 'a backlog'),
  async play(trial) {
    await trial.stream.create(0)
    const work = async ({api}: {api: JetStreamApi}) => {
      if (isAfterData) await sendBacklog(trial, api, direction)
      await api.connection.flush()
      trial.proxy.silence()
      return {...(await measureFailure(streamInfo(api, trial.stream.name))), limit: api.timeout}
    }
    const outcome = await trial.run(work, {mayFail: true})

    expect(trial.error?.message, 'an error before the silence').toBeUndefined()
    expect([ExitCode.Timeout, ExitCode.Unreachable]).toContain(outcome!.exitCode)
    expect(outcome!.ms, 'the wait').toBeLessThanOrEqual(outcome!.limit + SLACK_MS)
  },
})

/** The link stays full for as long as the request waits. */
const unanswered = (name: string, direction: Direction): LinkScenario => ({
  name,
  direction,
  fits: ({isCut, load, link}) => !isCut && load !== 'small messages' && !link.startsWith('100 '),
  async play(trial) {
    const {client, link, load} = trial
    const messageMs = Math.ceil((8000 * load.size) / link[direction])
    await client.listen('$JS.API.UNANSWERED')

    const work = async ({api}: {api: JetStreamApi}) => {
      const send = await openTraffic(trial, api, direction)
      const feed = () => {
        send()
        void trial.clock.holdFor(client.nc.flush())
      }
      feed()
      feed()
      const timer = setInterval(feed, messageMs)
      const failure = await measureFailure(api.request('UNANSWERED'))
      clearInterval(timer)
      return {...failure, timeout: api.timeout}
    }
    const outcome = await trial.run(work, {mayFail: true})

    for (const {text} of trial.warnings) expect(text).toMatch(/^Still waiting after the timeout/)
    if (outcome!.ms > outcome!.timeout + 500) expect(trial.warnings, 'warnings').not.toEqual([])
    expect(outcome?.exitCode).toBe(ExitCode.Timeout)
    // Each look at the server waits behind up to three messages.
    const limit = 3 * (outcome!.timeout + link.rtt + 3 * messageMs)
    expect(outcome!.ms, 'the wait').toBeLessThan(limit)
  },
})

await overLinks([
  behindData('a request waits behind what we send', 'up'),
  behindData('a response waits behind what we receive', 'down'),
  silent('a silent server fails in time', 'down', false),
  silent('a server that falls silent after an upload fails in time', 'up', true),
  silent('a server that falls silent after a download fails in time', 'down', true),
  unanswered('a request without a response ends while we send', 'up'),
  unanswered('a request without a response ends while we receive', 'down'),
])
