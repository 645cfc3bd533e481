import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {Archive} from '#core/system-api/archive.ts'
import {collectAnswers, type ServerQuestion} from '#core/system-api/servers.ts'
import {writeArchive} from '#support/fixtures/archive.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

const answer = (name: string, data: unknown, more = {}) =>
  JSON.stringify({server: {name, id: name, ...more}, data})
const archive = await writeArchive({
  'clusters/C1/N1/variables/0001.json': answer(
    'N1',
    {cores: 2, gomemlimit: 2 ** 29, tags: ['az:1', 'disk:ssd'], cluster: {name: 'C1'}},
    {cluster: 'C1', tags: ['az:1']},
  ),
  'clusters/C1/N2/variables/0001.json': answer('N2', {
    start: 7,
    cluster: null,
    tags: {},
    jetstream: [],
  }),
  'clusters/unclustered/S1/variables/0001.json':
    '{"server":{"name":"S1"},"error":{"code":500,"description":"no"}}',
  'clusters/C1/N1/connections/0001.json': answer('N1', {connections: [{cid: 1}]}, {cluster: 'C1'}),
  'clusters/C1/N1/connections/0002.json': answer('N1', {connections: [{cid: 2}]}),
  'accounts/APP/servers/C1__N1/account_connections/0001.json': answer('N1', {
    connections: [{cid: 3}],
  }),
  'accounts/team%2Fa/servers/C1__N1/account_info/0001.json': answer('N1', {
    account_name: 'team/a',
    is_system: true,
  }),
  'clusters/C1/N1/jetstream_info/0001.json': answer('N1', {
    account_details: [{name: 'A'}, {name: 'B', id: 'AB'}],
  }),
  'clusters/C1/N2/jetstream_info/0001.json': answer('N2', {account_details: [{name: 'A'}]}),
  'clusters/C1/N2/routes/0001.json': answer('N2', {routes: []}),
  'misc/audit_gather_log.log': 'gathered',
})

const opened = await Archive.open(archive)
const ask = async (question: ServerQuestion) => {
  const {answers, faults} = await collectAnswers(opened, question)
  return {
    names: answers.map(({server}) => server.name),
    data: answers.map(({data}) => data),
    faults,
  }
}

test('returns all pages, and those of one account', async () => {
  const cids = async (options = {}) =>
    (await ask({kind: 'CONNZ', options})).data.flatMap(({connections}) => connections)
  expect(await cids()).toEqual([{cid: 1}, {cid: 2}, {cid: 3, account: 'APP'}])
  expect(await cids({acc: 'APP'})).toEqual([{cid: 3, account: 'APP'}])
})

test('adds accounts to connections in archives of the Go client', async () => {
  const path = await writeArchive({
    'clusters/C1/N1/connections/0001.json': answer('N1', {connections: [{cid: 1}, {cid: 2}]}),
    'accounts/$G/servers/C1__N1/account_connections/0001.json': answer('N1', {
      connections: [{cid: 2}],
    }),
    'accounts/APP/servers/C1__N1/account_connections/0001.json': answer('N1', {
      connections: [{cid: 1}, {cid: 3}],
    }),
  })

  const {stdout} = await nats(`server report connections --sort cid --csv --archive ${path}`)
  const rows = stdout.trimEnd().split('\n').slice(1)
  expect(rows.map((row) => [row.split(',')[0], row.split(',')[5]])).toEqual([
    ['1', 'APP'],
    ['2', '$G'],
    ['3', 'APP'],
  ])

  const requested = await nats(`server request connections --archive ${path}`)
  const connections = [
    {cid: 1, account: 'APP'},
    {cid: 2, account: '$G'},
    {cid: 3, account: 'APP'},
  ]
  expect(JSON.parse(requested.stdout)).toMatchObject({
    server: {name: 'N1'},
    data: {num_connections: 3, connections},
  })
})

test('converts the data of an account to responses of servers', async () => {
  expect(await ask({kind: 'ACCOUNTZ', options: {account: 'team/a'}})).toMatchObject({
    data: [{system_account: 'team/a', account_detail: {account_name: 'team/a'}}],
  })
  const own = {names: ['N1'], data: [{account_details: [{name: 'B'}]}]}
  for (const account of ['B', 'AB']) {
    expect(await ask({kind: 'JSZ', options: {account}})).toMatchObject(own)
  }
})

test('names servers that are missing in an archive, with the reason if known', async () => {
  const problem = 'it is not in the archive'
  expect((await ask({kind: 'CONNZ'})).faults).toEqual([
    {server: 'N2', problem},
    {server: 'S1', problem},
  ])
  expect((await ask({kind: 'CONNZ', select: {cluster: 'C1'}})).faults).toEqual([
    {server: 'N2', problem},
  ])

  const problems = [{server: 'N2', problem: 'it did not answer', silent: true}]
  const partial = await writeArchive({
    'clusters/C1/N1/variables/0001.json': answer('N1', {}),
    'misc/audit_gather_metadata.json': JSON.stringify({complete: false, problems}),
  })
  const {faults, serverCount} = await collectAnswers(await Archive.open(partial), {kind: 'VARZ'})
  expect({faults, active: serverCount}).toEqual({
    faults: [{server: 'N2', problem: 'it did not answer'}],
    active: 2,
  })
})

test('selects servers, and reports errors in responses', async () => {
  const faults = [{server: 'S1', problem: 'no', code: 500}]
  expect(await ask({kind: 'VARZ'})).toMatchObject({names: ['N1', 'N2'], faults})
  expect(await ask({kind: 'VARZ', select: {tags: ['AZ:1']}})).toMatchObject({names: ['N1'], faults})
  expect((await ask({kind: 'VARZ', expect: 1})).names).toEqual(['N1'])
  await expect(ask({kind: 'VARZ', select: {name: 'N'}})).rejects.toThrow(
    'there is no server with name N',
  )
  await expect(ask({kind: 'JSZ', options: {account: 'APP'}})).rejects.toThrow(
    'does not contain jetstream_info for account APP',
  )
})

test('a server that lacks one kind of response is still known', async () => {
  const missing = 'does not contain routes for N1: it is not in the archive'
  for (const select of [{name: 'N1'}, {id: 'N1'}, {tags: ['az:1']}]) {
    await expect(ask({kind: 'ROUTEZ', select})).rejects.toThrow(missing)
    expect(await ask({kind: 'STATSZ', select})).toMatchObject({
      names: ['N1'],
      data: [{cores: 2, routes: []}],
    })
  }

  await expect(ask({kind: 'VARZ', select: {name: 'S1'}})).rejects.toThrow(
    'does not contain variables for S1: no (500)',
  )
  await nats.fails(`server list --host N --archive ${archive}`, 3, 'the servers are N1, N2, S1')
})

test('shows fields; those that are null, absent or of another type are empty', async () => {
  const info = await nats(`server info N2 --archive ${archive}`)
  expect(info.stdout).toMatch(/^Server information for N2 \(N2\)\n/)
  const {stdout} = await nats(`server info N1 --archive ${archive}`)
  expect(stdout).toContain(' GOMEMLIMIT: 536,870,912\n')
  expect(stdout).toContain(' Tags: az:1, disk:ssd\n')

  const list = await nats(`server list --csv --sort name --archive ${archive}`)
  expect(list.stdout.split('\n')[2]).toBe('N2,,,,no,0,0,0,0,0,0,0,0,0,0')
  expect([info.code, list.code]).toEqual([0, 9])
  expect(list.stderr).toContain('1 server not included: S1: no (500)')
})

test('reports a missing file, and one that is no archive', async () => {
  const other = join(temporaryFolder(), 'other.zip')
  await nats.fails(`server list --archive ${other}`, 3, `there is no archive "${other}"`)
  writeFileSync(other, 'no archive')
  await nats.fails(`server list --archive ${other}`, 1, `cannot read the archive "${other}"`)
})
