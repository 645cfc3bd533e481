import {expect} from 'vitest'
import type {Passage} from './proxy.ts'

/*
 * The timers of a server run in real time, so they do not expire on the simulated clock. These
 * checks say whether they would have.
 */

/** A server gives up a backup without an acknowledgement, and a restore without a chunk. */
const TRANSFER_MS = 5000
/** The default of a consumer. */
const ACK_WAIT_MS = 30_000

const TRANSFER = /^PUB \$JS\.(API\.STREAM\.(SNAPSHOT|RESTORE)|SNAPSHOT\.(ACK|RESTORE))\./

export function expectSteadyTransfer(passages: Passage[]): void {
  const times = passages.filter(({line}) => TRANSFER.test(line)).map(({arrived}) => arrived)
  const pauses = times.slice(1).map((time, i) => time - times[i]!)
  expect(pauses.length, 'steps of the transfer').toBeGreaterThan(0)
  expect(Math.max(...pauses), 'the longest pause of the transfer').toBeLessThan(TRANSFER_MS)
}

export function expectTimelyAcknowledgements(passages: Passage[]): void {
  const deliveredAt = new Map<string, number>()
  const waits: number[] = []
  for (const {side, line, sent, arrived} of passages) {
    const [subject] = /\$JS\.ACK\.\S+/.exec(line) ?? []
    if (subject && side === 'server') deliveredAt.set(subject, sent)
    if (subject && side === 'client') waits.push(arrived - deliveredAt.get(subject)!)
  }
  expect(waits.length, 'acknowledgements').toBeGreaterThan(0)
  expect(Math.max(...waits), 'the longest wait for an acknowledgement').toBeLessThan(ACK_WAIT_MS)
}
