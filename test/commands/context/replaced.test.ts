import {describe, expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

const SAVED = '--server old.invalid --user app --password first'

async function withProd() {
  const {run, json, options} = place()
  await run(`context add prod ${SAVED}`)
  const add = (line: string, env: object) => nats(`context ${line}`, {...options, env: {...env}})
  return {add, json, run, options}
}

describe('a variable replaces the saved server or login only after a yes', () => {
  test.each([
    {NATS_URL: 'new.invalid'},
    {NATS_USER: 'other', NATS_PASSWORD: 'second'},
    {NATS_PASSWORD: 'second'},
    {NATS_CREDS: 'other.creds'},
  ])('%o', async (env) => {
    const {add, json} = await withProd()
    const before = await json('context ls')
    for (const line of ['add prod --description x', 'copy prod new', 'add new --context prod']) {
      const {stderr, code} = await add(line, env)
      expect(stderr).toMatch(/this replaces settings.*unset NATS_.*pass --force/s)
      expect(code).toBe(2)
    }
    expect(await json('context ls')).toEqual(before)

    expect(await add('add prod --force', env)).toMatchObject({code: 0})
    expect(await add('add prod', env)).toMatchObject({code: 0})
  })

  test('also a login in the URL', async () => {
    const {add, run} = await withProd()
    await run('context add url --server nats://app:first@old.invalid')
    const {code, stderr} = await add('add url', {NATS_USER: 'other', NATS_PASSWORD: 'second'})
    expect([code, stderr]).toEqual([2, expect.stringContaining('hint: unset NATS_USER')])
  })

  test('a terminal asks', async () => {
    const {json, options} = await withProd()
    const env = {NATS_URL: 'new.invalid'}
    const terminal = nats.inTerminal('context add prod --read-only', {...options, env})
    await terminal.waitFor('stdout', /url: old.invalid → .*Replace the url.*y\/N/s)
    terminal.write('n\r')
    expect(await terminal.done).toMatchObject({code: 1})
    expect(await json('context ls')).toMatchObject([{url: 'old.invalid', read_only: false}])
  })

  test.each([
    [
      'the same values',
      'add prod',
      {NATS_URL: 'old.invalid', NATS_USER: 'app', NATS_PASSWORD: 'first'},
    ],
    ['a flag that wins', 'add prod --server new.invalid', {NATS_URL: 'other.invalid'}],
    ['a new login in a flag', 'add prod --creds a.creds', {NATS_URL: 'old.invalid'}],
    ['another setting', 'add prod', {NATS_CA: 'ca.pem'}],
    ['a new context', 'add new', {NATS_URL: 'new.invalid'}],
    ['NATS_COMPAT=go', 'add prod', {NATS_URL: 'new.invalid', NATS_COMPAT: 'go'}],
  ])('%s needs none', async (_, line, env) => {
    expect(await (await withProd()).add(line, env)).toMatchObject({code: 0})
  })
})

describe('context add with a base', () => {
  test('copies the context that --context names into a new one', async () => {
    const {run, json} = await withProd()
    await run('context add new --context prod --description second')
    const copy = {url: 'old.invalid', user: 'app', description: 'second'}
    expect(await json('context info new')).toMatchObject(copy)
  })

  test('copies nothing for NATS_CONTEXT, or into an existing context', async () => {
    const {add, run, json} = await withProd()
    await add('add new', {NATS_CONTEXT: 'prod'})
    await run('context add new --context prod', 'context add own --context own')
    expect(await json('context info new')).toMatchObject({url: '', user: ''})
  })

  test('saves nothing if the base does not exist', async () => {
    const {add, json} = await withProd()
    expect(await add('add new --context typo', {})).toMatchObject({code: 3})
    expect(await json('context ls')).toHaveLength(1)
  })
})
