import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const config = `authorization {users: [
  {user: all, password: p}
  {user: publisher, password: p, permissions: {publish: ["s.>", "$JS.API.INFO"]}}
]}
no_auth_user: all
mappings {"mapped": "s.mapped"}`
const {nats, url} = await startServer({jetstream: true, config})
const client = await connectTo(url)
await client.createStream('S', {allow_msg_schedules: true, allow_msg_ttl: true})

const schedule = (subject: string, flags = '') =>
  `pub ${subject} 'reminder {{Count}}' --schedule-after 1h --schedule-dest s.due ${flags}`
const read = async (subject: string) =>
  (await nats(`stream cat S --raw --subject ${subject}`)).stdout

test.each([
  ['s.orders', 's.orders'],
  ['mapped', 's.mapped'],
])(
  'a schedule on %s does not delete messages, unless that is requested',
  async (subject, stored) => {
    await client.storeNumbers(stored, 2)
    await nats.fails(schedule(subject), 8, '-H Nats-Rollup:sub')
    expect(await read(stored)).toBe('0\n1\n')
    expect((await nats(schedule(subject, '-H Nats-Rollup:sub'))).code).toBe(0)
    expect(await read(stored)).toBe('reminder 1\n')
  },
)

test('a new subject needs no request, and replacing a schedule is silent', async () => {
  expect((await nats(schedule('s.new', '--trace'))).stderr).not.toContain('MSG.GET')
  const {stderr, code} = await nats(schedule('s.new', '-H Nats-Msg-Id:1'))
  expect(stderr).not.toMatch(/WARNING|Duplicate/i)
  expect(code).toBe(0)
})

test('a schedule replaces a marker of the server', async () => {
  await client.createStream('M', {
    allow_msg_schedules: true,
    subject_delete_marker_ttl: 3600e9,
    max_age: 1e9,
  })
  await client.storeNumbers('m.a', 1)
  await until(async () => (await client.api('STREAM.INFO.M')).state.last_seq === 2)
  // Otherwise the schedule would expire too.
  expect((await nats('stream edit M --max-age 0 --force')).code).toBe(0)

  expect((await nats('pub m.a x --schedule-after 1h --schedule-dest m.due')).code).toBe(0)
  expect(await nats.json('stream cat M')).toMatchObject({
    sequence: 3,
    data: 'x',
    headers: {'Nats-Schedule-Target': ['m.due']},
  })
})

test('a run that replaces its own schedules warns once, and the last one stays', async () => {
  const {stderr, code} = await nats(schedule('s.own', '--count 50'))
  expect(stderr.match(/WARNING: only the last schedule/g)).toHaveLength(1)
  expect(await read('s.own')).toBe('reminder 50\n')
  expect(code).toBe(0)
})

const GO = {env: {NATS_COMPAT: 'go'}}

test('a user who may not read is refused, and with NATS_COMPAT=go gets a warning', async () => {
  await client.storeNumbers('s.unseen', 2)
  const line = schedule('s.unseen', '--user publisher --password p')
  await nats.fails(line, 8, '-H Nats-Rollup:sub')
  expect(await read('s.unseen')).toBe('0\n1\n')
  await nats.fails(line, 0, 'WARNING: the schedule replaces all messages on "s.unseen"', GO)
})

test('--minimal-requests still replaces a schedule, and nothing else', async () => {
  await client.storeNumbers('s.minimal', 2)
  await nats.fails(schedule('s.minimal', '--minimal-requests'), 8, 'would delete the messages')
  const line = schedule('s.repeated', '--minimal-requests')
  expect(await nats.each([line, line])).toMatchObject([{code: 0}, {code: 0}])
})

test.each(['--jetstream', ''])('a schedule in headers is refused too, with "%s"', async (flag) => {
  const subject = `s.typed${flag}`
  const line = `pub ${subject} x -H 'Nats-Schedule:@every 1h' -H Nats-Schedule-Target:s.due ${flag}`
  await client.storeNumbers(subject, 1)
  await nats.fails(line, 8, '-H Nats-Rollup:sub')
  expect(await read(subject)).toBe('0\n')
  expect(await nats(line, GO)).toMatchObject({code: 0})
  await until(async () => (await read(subject)) === 'x\n')
  expect(await nats(line)).toMatchObject({code: 0})
})

test('a schedule in a record is refused too, and needs --jetstream', async () => {
  const headers = {'Nats-Schedule': '@every 1h', 'Nats-Schedule-Target': 's.due'}
  const record = (subject: string) => ({stdin: JSON.stringify({subject, data: 'x', headers})})
  await client.storeNumbers('s.jobs', 2)
  await nats.fails('pub --ndjson --jetstream', 8, 'Nats-Rollup:sub', record('s.jobs'))
  await nats.fails('pub --ndjson', 2, 'add --jetstream', record('s.jobs'))
  expect(await read('s.jobs')).toBe('0\n1\n')

  expect((await nats('pub --ndjson --jetstream', record('s.own'))).code).toBe(0)
  expect(await read('s.own')).toBe('x\n')
})

test('an expected sequence of the user skips the check', async () => {
  await client.storeNumbers('s.expected', 1)
  const {state} = await client.api('STREAM.INFO.S')
  const header = `-H Nats-Expected-Last-Subject-Sequence:${state.last_seq}`
  expect((await nats(schedule('s.expected', header))).code).toBe(0)
})

test('a stream without schedules says so, also if the subject has messages', async () => {
  await client.createStream('PLAIN', {allow_rollup_hdrs: true})
  await client.storeNumbers('plain.a', 2)
  await nats.fails('pub plain.a x --schedule-after 1h --schedule-dest plain.b', 1, '10188')
  expect((await client.api('STREAM.INFO.PLAIN')).state.messages).toBe(2)
})
