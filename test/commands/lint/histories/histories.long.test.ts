import {expect, test} from 'vitest'
import {listSeeds} from '#support/random/seeds.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'
import {type Alarm, browse, inspect, listUnhealthy, runDoctor, runLint} from './alarms.ts'
import {generateHistory} from './generate.ts'
import {Player} from './play.ts'
import type {StreamRecord} from './record.ts'
import {countMissed, findObstacle, hasExhausted, listReasons} from './truth.ts'

const SEEDS = listSeeds(200)
/** This many histories share a server, and one run of each command that looks at all streams. */
const BATCH = 100
/** The commands for a single stream or consumer run for this many histories of a batch. */
const INSPECTED = 8

const batches = (['newest', '2.10', '2.9'] as const).flatMap((version) =>
  Array.from({length: Math.ceil(SEEDS.length / BATCH)}, (_, i) => ({
    version,
    first: SEEDS[i * BATCH]!,
    count: Math.min(BATCH, SEEDS.length - i * BATCH),
  })),
)

test.each(batches)(
  'findings agree with $count histories from seed $first on server $version',
  async ({version, first, count}) => {
    const {url} = await startServer({jetstream: true, version, config: ACCOUNTS})
    const loginAs = (user: string) => url.replace('://', `://${user}:p@`)
    const app = nats.on(() => loginAs('app'))
    const client = await connectTo(loginAs('app'))
    const records = await Promise.all(
      Array.from({length: count}, (_, i) =>
        new Player(client, version, generateHistory(first + i, version)).play(),
      ),
    )

    const reports = await Promise.all([
      runDoctor(nats.on(() => loginAs('sys'))),
      runLint(app),
      listUnhealthy(app),
      browse(app, records),
    ])
    const alarms = reports.flat()
    for (const record of records.slice(0, INSPECTED)) alarms.push(...(await inspect(app, record)))

    expect(alarms.filter(({stream}) => !records.some(({name}) => name === stream))).toEqual([])
    const complete = records.filter((record) => !record.hasUnseenRedelivery)
    expect(complete.length).toBeGreaterThan(count / 2)
    const failures = complete.flatMap((record) => {
      const own = alarms.filter(({stream}) => stream === record.name)
      const errors = [...listFalseAlarms(record, own), ...listUnreported(record, own)]
      return errors.length > 0 ? [describeFailure(record, errors)] : []
    })
    expect(failures.join('\n\n')).toBe('')
  },
)

const listFalseAlarms = (record: StreamRecord, alarms: Alarm[]): string[] =>
  alarms
    .filter(({check, consumer, evidence}) => {
      // With one delivery, the figures are the same as after a purge that skipped the message.
      const mayBeExhausted = hasExhausted(record) || record.hasPurgeSkipped
      if (evidence.endsWith('after the last delivery') && !mayBeExhausted) return true
      const reasons = listReasons(record, consumer)
      return check ? !reasons.includes(check) : reasons.length === 0
    })
    .map(
      ({command, consumer = '', evidence}) => `false alarm of ${command}: ${consumer} ${evidence}`,
    )

/** Lists the losses that the stream and consumer state shows, and that a command does not report. */
const listUnreported = (record: StreamRecord, alarms: Alarm[]): string[] =>
  [...record.consumers].flatMap(([name, consumer]) => {
    if (findObstacle(record, consumer)) return []
    const count = countMissed(record, consumer)
    const wanted = count ? `has missed ${count} message` : 'has missed'
    const found = alarms.filter((one) => one.consumer === name && one.evidence.includes(wanted))
    return ['lint', 'doctor', 'unhealthy']
      .filter((command) => !found.some((alarm) => alarm.command === command))
      .map((command) => `${command} does not report: ${name} ${wanted}`)
  })

function describeFailure({history}: StreamRecord, errors: string[]): string {
  const {steps, ...setup} = history
  const indent = (line: object) => `  ${JSON.stringify(line)}`
  return [
    `SEED=${history.seed} RUNS=1 npm run test:all -- histories`,
    ...errors,
    indent(setup),
    ...steps.map(indent),
  ].join('\n')
}
