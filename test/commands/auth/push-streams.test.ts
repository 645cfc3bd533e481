import {join} from 'node:path'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {nats} from '#support/run/cli.ts'

const JSZ_REQUEST = />>> \S+\.JSZ$/m

/** The account APP has the memory stream CACHE, and the file streams LARGE and ENDLESS. */
async function startWithStreams() {
  const operator = await startOperator({jetstream: true})
  const {run, server} = operator
  const app = `--no-context --server ${server.url} --creds app.creds`
  await run(
    'auth user credential app.creds app APP',
    `stream add CACHE --subjects a --storage memory --max-bytes 1m --defaults ${app}`,
    `stream add LARGE --subjects b --max-bytes 9m --defaults ${app}`,
    `stream add ENDLESS --subjects c --defaults ${app}`,
  )
  return {...operator, listStreams: () => operator.json(`stream ls ${app}`)}
}

test.each([
  ['--no-jetstream', /deletes 1 memory stream \(CACHE\).*hides 2 streams \(ENDLESS, LARGE\)/s],
  ['--js-stream-size-required', /hides 1 stream \(ENDLESS\) at the next restart/],
  ['--js-disk-stream 5m', /hides 1 stream \(LARGE\) at the next restart/],
  ['--js-memory-stream 5k', /deletes 1 memory stream \(CACHE\) at the next restart/],
])('a push after %s needs a yes', async (flag, warning) => {
  const {options, run, fails, push, listStreams} = await startWithStreams()
  await run(`auth account edit APP ${flag}`)
  expect((await fails(push('APP'), 2, 'pass --force')).stderr).toMatch(warning)
  expect((await fails(push('--all --dry-run'), 10, 'WARNING')).stderr).toMatch(warning)
  expect(await listStreams()).toHaveLength(3)

  const asGo = await nats(push('APP'), {...options, env: {NATS_COMPAT: 'go'}})
  expect(asGo).toMatchObject({code: 0, stderr: expect.stringMatching(warning)})
})

test('limits that all streams meet need no yes, and others no look at the streams', async () => {
  const {options, run, push} = await startWithStreams()
  await run('auth account edit APP --js-disk-stream 9m')
  const lowered = await nats(push('APP --dry-run --trace'), options)
  expect(lowered.stderr).toMatch(JSZ_REQUEST)
  expect(await nats(push('APP'), options)).toMatchObject({code: 0, stderr: ''})
  await run('auth account edit APP --js-disk-stream 10m --connections 5')
  const {code, stderr} = await nats(push('APP --trace'), options)
  expect({code, stderr}).toEqual({code: 0, stderr: expect.not.stringMatching(JSZ_REQUEST)})
})

test('a user who may not read the streams is told so, and pushes', async () => {
  const {home, options, run, push} = await startWithStreams()
  await run(
    `auth user add pusher SYSTEM --defaults --pub-deny '$SYS.REQ.SERVER.*.JSZ' --credential ${join(home, 'pusher.creds')}`,
    'auth account edit APP --js-stream-size-required',
  )
  const {code, stderr} = await nats(push('APP').replace('sys.creds', 'pusher.creds'), options)
  expect({code, stderr}).toEqual({code: 0, stderr: expect.stringContaining('not checked')})
})
