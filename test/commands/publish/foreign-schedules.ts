import {expect} from 'vitest'
import type {Nats} from '#support/run/cli.ts'

export const ADD = "stream add JOBS --subjects 'jobs.>' --allow-schedules --defaults"

export async function expectReplaced(owner: Nats, publisher: Nats) {
  const schedule = (body: string) =>
    `pub jobs.a ${body} --schedule-after 1h --schedule-dest jobs.due`
  await expect.poll(async () => (await publisher(schedule('first'))).code).toBe(0)
  await publisher.fails(schedule('second'), 8, 'which this user cannot read')
  await publisher(`${schedule('second')} -H Nats-Rollup:sub`)
  expect((await owner('stream cat JOBS --raw')).stdout).toBe('second\n')
}
