import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

const {options, run, fails} = place()
await run('auth init O')

test.each(['+01:00', 'PST', 'SystemV/AST4', 'Europe/Nowhere'])(
  '--locale refuses %s',
  async (zone) => {
    await fails(`auth user edit app APP --locale ${zone}`, 2, 'is not a time zone')
  },
)

test.each([
  ['europe/berlin', 'Europe/Berlin'],
  ['Asia/KOLKATA', 'Asia/Kolkata'],
  ['US/Pacific', 'US/Pacific'],
  ['utc', 'UTC'],
])('--locale saves %s as %s', async (zone, saved) => {
  await run(`auth user edit app APP --hours 08:00-09:00 --locale ${zone}`)
  expect((await nats('auth user info app APP', options)).stdout).toContain(`(${saved})`)
})

test('an empty --locale counts as not given', async () => {
  await run('auth user edit app APP --hours 08:00-09:00 --locale UTC')
  await run("auth user edit app APP --hours 08:00-10:00 --locale ''")
  expect((await nats('auth user info app APP', options)).stdout).toContain('(UTC)')
})
