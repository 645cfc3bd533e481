import {chmodSync, mkdirSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

test('the command for a readable seed quotes its path', async () => {
  const home = join(temporaryFolder(), 'my home')
  mkdirSync(home)
  const {run, options, seedFile, claimsOf} = place(home)
  await run('auth operator add O')
  const file = seedFile(claimsOf('SYSTEM').sub)
  chmodSync(file, 0o644)
  expect((await nats('auth check', options)).stdout).toContain(`chmod 600 '${file}'`)
})
