import {appendFileSync} from 'node:fs'
import {expect, test} from 'vitest'
import {nats} from '../../../support/run/cli.ts'
import {connectTo} from '../../../support/servers/client.ts'
import {startServer} from '../../../support/servers/server.ts'
import {ACCOUNTS} from '../../../support/servers/system.ts'
import type {ServerVersion} from '../../../support/servers/versions.ts'
import {type Alarm, browse, inspect, listUnhealthy, runDoctor, runLint} from './alarms.ts'
import {generateHistory} from './generate.ts'
import {Player} from './play.ts'
import type {StreamRecord} from './record.ts'
import {countMissed, findObstacle, hasExhausted, listReasons, looksLikeLoss} from './truth.ts'

// HISTORIES is their number for each version, and HISTORY_SEED the first seed. HISTORY_LOG names a
// file that gets a line of JSON for each history.
const {TESTS, HISTORIES, HISTORY_SEED, HISTORY_LOG} = process.env
const COUNT = Number(HISTORIES ?? (TESTS ? 200 : 40))
const FIRST_SEED = Number(HISTORY_SEED ?? 1)
/** This many histories share a server, and one run of each command that looks at all streams. */
const BATCH = 100
/** The commands for a single stream or consumer run for this many histories of a batch. */
const INSPECTED = 8

const batches = (['newest', '2.10', '2.9'] as const).flatMap((version) =>
  Array.from({length: Math.ceil(COUNT / BATCH)}, (_, i) => ({
    version,
    first: FIRST_SEED + i * BATCH,
    count: Math.min(BATCH, COUNT - i * BATCH),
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

    const [doctor, ...others] = await Promise.all([
      runDoctor(nats.on(() => loginAs('sys'))),
      runLint(app),
      listUnhealthy(app),
      browse(app, records),
    ])
    const alarms = [...doctor.alarms, ...others.flat()]
    for (const record of records.slice(0, INSPECTED)) alarms.push(...(await inspect(app, record)))

    expect(alarms.filter(({stream}) => !records.some(({name}) => name === stream))).toEqual([])
    const complete = records.filter((record) => !record.hasUnseenRedelivery)
    expect(complete.length).toBeGreaterThan(count / 2)
    const failures = complete.flatMap((record) => {
      const own = alarms.filter(({stream}) => stream === record.name)
      const notes = doctor.notes.filter(({stream}) => stream === record.name)
      if (HISTORY_LOG) appendFileSync(HISTORY_LOG, `${summarize(version, record, own, notes)}\n`)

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
    `HISTORY_SEED=${history.seed} HISTORIES=1 npm test -- histories`,
    ...errors,
    indent(setup),
    ...steps.map(indent),
  ].join('\n')
}

function summarize(version: ServerVersion, record: StreamRecord, alarms: Alarm[], notes: Alarm[]) {
  const reportsLoss = (list: Alarm[], name: string) =>
    list.some(({check, consumer}) => check === 'skipped' && consumer === name)
  const consumers = [...record.consumers]
  return JSON.stringify({
    version,
    seed: record.history.seed,
    reasons: listReasons(record),
    falseAlarms: listFalseAlarms(record, alarms),
    deletionsTakenForLosses: consumers.filter(
      ([name, one]) => !one.lost[0] && looksLikeLoss(record, one) && reportsLoss(alarms, name),
    ).length,
    losses: consumers
      .filter(([, {lost}]) => lost.length > 0)
      .map(([name, consumer]) => ({
        cause: consumer.lost.at(-1)?.cause,
        obstacle: findObstacle(record, consumer),
        isFound: reportsLoss(alarms, name),
        isNoted: reportsLoss(notes, name),
      })),
  })
}
