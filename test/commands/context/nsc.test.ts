import {existsSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

test('a context with --nsc shows no default address, and does not run nsc', async () => {
  const {home, options} = place()
  writeFileSync(join(home, 'nsc'), '#!/bin/sh\ntouch "$HOME/ran"\n', {mode: 0o755})
  const env = {PATH: `${home}${delimiter}${process.env.PATH}`}
  const show = async (line: string) => {
    const {stdout, stderr, code} = await nats(`context ${line}`, {...options, env})
    expect(code, stderr).toBe(0)
    expect(stdout + stderr).not.toContain('4222')
    return stdout
  }

  for (const line of [
    'add shop --nsc nsc://O/A/U',
    'info shop',
    'select shop',
    'validate shop',
    'edit shop --description orders',
    'copy shop other',
  ]) {
    expect(await show(line)).toContain('Server URLs: from the operator in nsc\n')
  }
  expect(await show('ls')).toContain('shop')
  expect(JSON.parse(await show('info shop --json'))).toMatchObject({url: '', nsc: 'nsc://O/A/U'})
  expect(existsSync(join(home, 'ran'))).toBe(false)
})

test.each([
  ['--nsc nsc://O/A/U --server nats://h:1', 'nats://h:1'],
  ['--creds nsc://O/A/U', 'nats://127.0.0.1:4222 (default)'],
])('a context with %s shows the address that commands use', async (flags, address) => {
  const [shown] = await place().run(`context add shop ${flags}`)
  expect(shown).toContain(`Server URLs: ${address}\n`)
})
