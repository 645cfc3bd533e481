import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {writeArchive} from '#support/fixtures/archive.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import type {Options} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS, type System, startSystem} from '#support/servers/system.ts'

let system: System
beforeAll(async () => {
  system = await startSystem({clusters: {C1: 2, C2: 1}, versions: {N3: '2.9'}})
})

/** The cells of the rows of tables. */
const cells = (text: string) =>
  text
    .split('\n')
    .filter((line) => line.startsWith('│'))
    .map((line) =>
      line
        .split('│')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )

describe('server list', () => {
  test('shows tables of servers and clusters', async () => {
    const {stdout, stderr, code} = await system.nats('server list --sort name')
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    const [title, head, ...rows] = cells(stdout)
    expect(title).toEqual(['Server Overview'])
    expect(head!.join()).toBe(
      'Name,Cluster,Host,Version,JS,Conns,Subs,Routes,GWs,Mem,CPU %,Cores,Slow,Uptime,RTT',
    )

    expect(rows.slice(0, 4).map((row) => row.slice(0, 5))).toEqual([
      ['N1', 'C1', '127.0.0.1', expect.stringMatching(/^2\./), 'yes'],
      ['N2', 'C1', '127.0.0.1', expect.stringMatching(/^2\./), 'yes'],
      ['N3', 'C2', '127.0.0.1', expect.stringMatching(/^2\.9\./), 'no'],
      ['', '2', '3', '', '2'],
    ])

    expect(rows.slice(4).map((row) => row.slice(0, 4))).toEqual([
      ['Cluster Overview'],
      ['Cluster', 'Node Count', 'Outgoing Gateways', 'Incoming Gateways'],
      ['C1', '2', '2', '1'],
      ['C2', '1', '1', '2'],
      ['', '3', '3', '3'],
    ])
  })

  test('sorts by any column, equal rows by name', async () => {
    const names = async (flags: string) => {
      const {stdout} = await system.nats(`server ls --csv ${flags}`)
      return stdout
        .trimEnd()
        .split('\n')
        .slice(1)
        .map((line) => line.split(',')[0])
    }

    expect(await names('--sort name --reverse')).toEqual(['N3', 'N2', 'N1'])
    expect(await names('--sort slow --reverse')).toEqual(['N1', 'N2', 'N3'])
    expect(await names('--sort subs --reverse')).toEqual([
      'N3',
      expect.anything(),
      expect.anything(),
    ])
    expect(await names('--sort name --cluster C1')).toEqual(['N1', 'N2'])
    await system.nats.fails('server list --sort size', 2, '--sort')
  })

  test('--json has the complete responses', async () => {
    const servers = await system.nats.json('server list --sort name')
    expect(servers).toMatchObject([
      {server: {name: 'N1'}},
      {server: {name: 'N2'}},
      {server: {name: 'N3'}},
    ])

    expect(servers[0].statsz).toMatchObject({
      active_servers: 3,
      gateways: [{name: 'C2'}],
      jetstream: {config: {}},
    })
  })

  test('reports fewer or more servers than expected', async () => {
    const {stdout} = await system.nats.fails('server list 4 --csv', 9, '3 of 4 servers answered')
    expect(stdout.trimEnd().split('\n')).toHaveLength(4)
    const {stderr, code} = await system.nats('server list 2')
    expect({stderr, code}).toEqual({
      stderr: expect.stringContaining('3 servers are active, more than the expected 2'),
      code: 0,
    })
    await system.app.fails('server list', 4, 'this command needs a system account user')
  })

  test.each([80, 120, 200])('fits a terminal of %i columns', async (cols) => {
    const {stdout} = await system.nats.shownInTerminal('server list', {cols})
    const lines = stdout.split('\r\n')
    expect(lines.filter((line) => line.startsWith('│'))).toHaveLength(11)
    expect(lines.filter((line) => line.length > cols)).toEqual([])
  })

  test('shows a single server without clusters', async () => {
    const {nats} = await startServer({config: ACCOUNTS, name: 'S1'})
    const {stdout} = await nats('server list --user sys --password p')
    expect(cells(stdout).map(([name]) => name)).toEqual(['Server Overview', 'Name', 'S1', ''])
  })
})

describe('server info', () => {
  test('shows the connected server, or another one', async () => {
    const own = system.nats.on(() => system.servers[1]!.url.replace('://', '://sys:p@'))
    const {stdout, stderr, code} = await own('server info')
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    expect(stdout).toMatch(
      /^Server information for N2 \(N[A-Z2-7]{55}\)\n\nProcess Details:\n\n +Version: 2\./,
    )

    for (const title of [
      'Connection Details',
      'JetStream',
      'Limits',
      'Statistics',
      'Cluster',
      'Super Cluster',
    ]) {
      expect(stdout).toContain(`\n\n${title}:\n\n`)
    }

    expect(stdout).toContain('Maximum Connections: 65,536\n')
    const [, id] = /\((.*)\)/.exec(stdout)!
    expect(await own.json('server info N3')).toMatchObject({server_name: 'N3', jetstream: {}})
    expect(await own.json(`server info ${id}`)).toMatchObject({server_name: 'N2'})
    await own.fails('server info N', 3, 'there is no server with name N')
  })
})

describe('server ping', () => {
  test('shows a line for each server, and statistics', async () => {
    const {stdout, stderr, code} = await system.nats('server ping')
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    expect(stdout.match(/^N\d {59}rtt=/gm)).toHaveLength(3)
    expect(stdout).toMatch(
      /\n\n---- ping statistics ----\n3 replies max: [\d.]+ min: [\d.]+ avg: [\d.]+\n$/,
    )
    expect((await system.nats('server ping 1 --id --graph')).stdout).toMatch(
      /^N[A-Z2-7]{55} N\d {59}rtt=.*┤/s,
    )
    await system.nats.fails('server ping --count 0', 2, '--count')
  })
})

describe('--archive', () => {
  let archive: string
  beforeAll(async () => {
    const kinds = {
      variables: 'variables',
      routes: 'routes',
      gateways: 'gateways',
      connections: 'connections',
    }

    const files: {[path: string]: string} = {}
    for (const [kind, folder] of Object.entries(kinds)) {
      const {stdout} = await system.nats(`server request ${kind}`)
      for (const text of stdout.trimEnd().split('\n')) {
        const {name, cluster} = JSON.parse(text).server
        files[`clusters/${cluster}/${name}/${folder}/0001.json`] = JSON.stringify(
          JSON.parse(text),
          undefined,
          2,
        )
      }
    }

    const {stdout} = await system.nats('server request accounts --account APP --name N1')
    const {server, data} = JSON.parse(stdout)
    const info = JSON.stringify({server, data: data.account_detail})
    files['accounts/APP/servers/C1__N1/account_info/0001.json'] = info
    archive = await writeArchive({
      ...files,
      'profiles/C1/N1__goroutine_1.prof': 'goroutine profile',
    })
  })

  const nats = (line: string, options?: Options) =>
    system.nats.on(() => NOWHERE)(`${line} --archive ${archive}`, options)

  test('server list shows the same as for live servers', async () => {
    const {stdout, stderr, code} = await nats('server list --sort name')
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    const live = await system.nats('server list --sort name')

    // The columns that do not change.
    const steady = (text: string) =>
      cells(text).map((row) =>
        row.length > 5 ? [...row.slice(0, 5), ...row.slice(7, 9)] : row.slice(0, 4),
      )
    expect(steady(stdout)).toEqual(steady(live.stdout))
  })

  test('server info and server request read the archive', async () => {
    expect((await nats('server info N2')).stdout).toMatch(/^Server information for N2 /)
    expect(await nats('server info')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('name one of N1, N2, N3'),
    })

    const {stdout} = await nats('server request variables --cluster C1')
    expect(stdout.match(/"name":"N\d","host"/g)?.toSorted()).toEqual([
      '"name":"N1","host"',
      '"name":"N2","host"',
    ])

    const cwd = temporaryFolder()
    const written = await nats('server request profile goroutine --level 1 --cluster C1', {cwd})
    expect(written.stdout).toMatch(/^Server "N1" profile written: goroutine-[\d-]+-N1\n$/)
    expect(readFileSync(join(cwd, readdirSync(cwd)[0]!), 'utf8')).toBe('goroutine profile')
    expect(
      JSON.parse((await nats('server request accounts --account APP')).stdout).data.account_detail
        .account_name,
    ).toBe('APP')
    expect(await nats('server request variables 4')).toMatchObject({
      code: 9,
      stderr: expect.stringContaining('3 of 4 servers answered'),
    })
    expect(await nats('server request raft')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('does not contain raftz for any server'),
    })
  })
})

// This test stops a server, so it is the last one.
test('server ping --count reports a server that stopped responding', async () => {
  const own = system.nats.on(() => system.servers[0]!.url.replace('://', '://sys:p@'))
  const running = own.start('server ping --count 1000')
  await running.waitFor('stdout', /^N3 /m)
  await system.servers[2]!.kill()

  const repliesOf = (name: string) => running.stdout().split(`${name}  `).length
  await until(async () => repliesOf('N1') > repliesOf('N3') + 1)
  running.kill('SIGINT')
  const {stdout, stderr, code} = await running.done
  expect({stderr, code}).toEqual({
    stderr: expect.stringMatching(/1 server not included: N3: it did not answer \d+ of \d+ times/),
    code: 9,
  })
  expect(cells(stdout).map(([name]) => name)).toEqual(['Server', 'N1', 'N2', 'N3'])
})
