import {stripVTControlCharacters} from 'node:util'
import {expect} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {findFirstCommand, leadsWithDeletion} from '#support/program/advice.ts'
import {nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {stopAndAnnounce} from '#support/servers/system.ts'
import {type Setup, SILENT, testScenarios} from './harness.ts'

const SCREEN = {cols: 120, rows: 24}

/** ORDERS is on all servers, BILLS only on N3. */
async function createStreams({client, app}: Setup): Promise<void> {
  await client.createStream('ORDERS', {num_replicas: 3})
  await client.createStream('BILLS', {placement: {tags: ['az:N3']}})
  await app.each([
    'consumer add ORDERS NEW --pull --defaults',
    'consumer add BILLS PAY --pull --defaults',
  ])
}

/** Saves the contexts `dev` and `dev-sys`. */
async function saveContexts({servers}: Setup) {
  const options = {env: {XDG_CONFIG_HOME: temporaryFolder()}}
  const server = `--server ${servers[0]!.url} --password p`
  await nats(`context add dev ${server} --user app`, options)
  await nats(`context add dev-sys ${server} --user sys`, options)
  return options
}

async function expectSafeActions(run: Promise<{stdout: string}>): Promise<string[]> {
  const {findings} = JSON.parse((await run).stdout) as {
    findings: {object: string; command: string}[]
  }
  const unsafe = findings.filter(
    ({command}) => !findFirstCommand(command) || leadsWithDeletion(command),
  )
  expect(unsafe).toEqual([])
  return findings.map(({object}) => object)
}

async function verifyWithBothContexts(setup: Setup): Promise<void> {
  const options = await saveContexts(setup)
  const offline =
    /BILLS in account APP: is offline while N3 does not answer, with its consumers PAY/

  const own = await nats('server doctor --context dev --timeout 2s', options)
  expect(own.stdout).toMatch(offline)
  expect(own.stdout).toContain('accounts other than APP: the system account cannot see')
  const json = await nats('server doctor --context dev --timeout 2s --json', options)
  expect(json.stdout).toContain('"nats server list --context dev-sys"')
  expect(own.code).toBe(2)
  const named = await nats('server doctor --timeout 2s --json', {
    ...options,
    env: {...options.env, NATS_CONTEXT: 'dev-sys'},
  })
  expect(named.stdout).toContain('"nats server list --context dev-sys"')

  const system = await nats('server doctor --context dev-sys --timeout 2s', options)
  expect(system.stdout).toMatch(offline)

  const small = {cols: 80, rows: 24}
  const line = 'server doctor --context dev --timeout 2s'
  const {stdout} = await nats.inTerminal(line, {...small, ...options}).done
  const lines = stripVTControlCharacters(stdout).trimEnd().split(/\r?\n/)
  expect(lines[0]).toBe('CRITICAL N3 does not answer')
  expect(lines.filter((text, row) => text.length > 80 || row >= 23)).toEqual([])

  const given = await nats('server doctor --context dev --user app --password p', options)
  expect(given.stderr).toContain('this command needs a system account user')

  const viewer = new Viewer(
    nats.inTerminal('browse --context dev', {...SCREEN, ...options}),
    SCREEN,
  )
  await viewer.sees(/!! N3 is down/)
  viewer.press('5')
  await viewer.sees(/!! N3 is down[\s\S]*N3 +down/)
}

const AT_RISK =
  /ORDERS in account APP: N3 is offline.*one more failure stops it and its consumers NEW/
const UNSEEN = /all accounts: the system account cannot see what is only on N3/
const SHARED_REPORTS = {
  unhealthy: [/ORDERS .* NEW .*has an offline replica: N3/, /BILLS cannot be reached/],
  browse: [/!! N3 is down; offline: BILLS; one failure away: ORDERS/],
}
const REPLICA =
  /ORDERS: has an offline replica: N3.*one more failure stops it; also affected: its consumers NEW/

testScenarios([
  {
    name: 'a server is stopped',
    async begin(setup) {
      await createStreams(setup)
      await stopAndAnnounce(setup, setup.servers[2]!)
    },
    reports: {
      ...SHARED_REPORTS,
      doctor: [/^CRITICAL N3 does not answer\n {2}N3: /, AT_RISK, UNSEEN],
      lint: [/BILLS: is offline while N3 is down\n {2}→ start the servers/, REPLICA],
    },
    async verify(setup) {
      await expectSafeActions(setup.nats('server doctor --json --timeout 2s'))
      const lint = setup.app('lint --json --skip limits --skip max-deliver')
      expect(await expectSafeActions(lint)).toEqual(['BILLS', 'ORDERS'])
      expect((await lint).stderr).toBe('')

      const {stderr} = await setup.app('stream info BILLS')
      expect(stderr).toMatch(/stream is offline.*\n.*wait for them or start them/)
      await verifyWithBothContexts(setup)
    },
    end: ({servers}) => servers[2]!.restart(),
  },
  {
    name: 'a server is stopped, beside problems that have nothing to do with it',
    async begin(setup) {
      await createStreams(setup)
      await setup.client.createStream('MAIL', {
        placement: {tags: ['az:N1']},
        discard: 'new',
        max_msgs: 5,
      })
      await setup.client.storeNumbers('mail.new', 5)
      await setup.app.each(['consumer pause ORDERS NEW 1h --force'])
      await stopAndAnnounce(setup, setup.servers[2]!)
    },
    reports: {
      doctor: [
        /^CRITICAL N3 does not answer\n(?: {2}(?!.*(MAIL|paused)).*\n)+\n/,
        /\nFix first: N3 does not answer: start it.*\n2 critical, 1 warning in 2 servers.*\n$/,
      ],
      lint: [/MAIL: has 100% of/],
      unhealthy: [/is paused/],
      browse: [/!! N3 is down/],
    },
  },
  {
    name: 'a server is killed',
    async begin(setup) {
      await createStreams(setup)
      // The next leader will never have seen N3. This fails if N3 is the leader already.
      await setup.app('stream cluster step-down ORDERS --preferred N3')
      await setup.servers[2]!.kill()
    },
    reports: {
      ...SHARED_REPORTS,
      doctor: [/N3: it did not answer/, AT_RISK, UNSEEN],
      lint: [/BILLS: cannot be reached.*only the system account can see which server/, REPLICA],
    },
    async verify({nats}) {
      await nats.fails('server list --timeout 2s', 9, '2 of 3 servers answered: N3: it did not')
    },
    end: ({servers}) => servers[2]!.restart(),
  },
  {
    name: 'a server was killed twice, and is back',
    async begin(setup) {
      await createStreams(setup)
      for (let i = 0; i < 2; i++) {
        await setup.servers[2]!.kill()
        await setup.servers[2]!.restart()
        await expect.poll(() => setup.nats('server list 3 --timeout 2s')).toMatchObject({code: 0})
      }
    },
    reports: SILENT,
    async verify({nats, servers}) {
      expect(await nats('server list')).toMatchObject({stderr: '', code: 0})

      // The old ids of N3 do not hide another failure.
      await servers[1]!.kill()
      await nats.fails('server list --timeout 2s', 9, 'N2: it did not answer')

      // If N2 was the meta leader, the count is exact once there is a new one.
      await expect
        .poll(() => nats('server list --timeout 2s'))
        .toMatchObject({code: 9, stderr: expect.stringContaining('2 of 3 servers answered')})
    },
  },
])
