// A command in a hint must not act on the selected context instead of the server that has failed.
import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {shellLine} from '#core/base/text.ts'
import {
  addConnectionFlags,
  connects,
  selectConnectionFlags,
} from '#core/connection/same-connection.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const {url} = await startServer({
  jetstream: true,
  config: 'authorization {user: u, password: secret}',
})
const login = url.replace('://', '://u:secret@')
const home = temporaryFolder()
const options = {home, cwd: home}
await nats.each(
  [
    `context add standby --server ${login} --select`,
    `context add stage --server ${login}`,
    `context add =other --server ${login}`,
    "kv add PLAIN --description 'nats stream ls'",
    'kv add MARKED --history 5 --marker-ttl 1h',
    'stream add ORDERS --subjects orders --defaults',
    'pub orders old --jetstream',
    'backup stream ORDERS saved',
    'stream rm ORDERS --force',
    'stream add ORDERS --subjects orders --defaults',
  ],
  options,
)
const restore = (flags: string) => nats(`backup restore stream saved ${flags}`, options)

test.each([
  ['--context standby', '--context standby'],
  [`--server ${login}`, `--server '${url.replace('://', '://u:***@')}'`],
])('the hint after %s names its flags', async (flags, shown) => {
  const {stderr} = await restore(flags)
  expect(stderr).toContain('nats stream rm ORDERS')
  expect(stderr).toContain(`to reach the same server, add ${shown}`)
  expect(stderr).not.toContain('secret')
})

test.each([
  ['without such flags', 'backup restore stream saved'],
  ['without a connection', `stream ls --server ${NOWHERE}`],
  ['without a command', 'kv add B --history 100 --context standby'],
])('a hint %s stays as it is', async (_, line) => {
  const {stderr, code} = await nats(line, options)
  expect(code).not.toBe(0)
  expect(stderr).not.toContain('same server')
})

describe.each([
  ['an error', 'kv put PLAIN key value --ttl 1h', 'nats kv edit PLAIN'],
  ['a warning', 'kv put MARKED key value --ttl 5m', 'nats kv edit MARKED'],
])('%s that suggests a command', (_, line, suggested) => {
  test.each([
    ['--context stage', undefined, '--context stage'],
    ['', 'stage', '--context stage'],
    ['--context stage', 'standby', '--context stage'],
    ['', '=other', "--context '=other'"],
    ['', 'standby', undefined],
    ['', undefined, undefined],
  ])('after "%s" with NATS_CONTEXT=%s names %s', async (flags, NATS_CONTEXT, shown) => {
    const {stderr} = await nats(`${line} ${flags}`, {...options, env: {NATS_CONTEXT}})
    expect(stderr).toContain(suggested)
    expect(/to reach the same server, add (.*)/.exec(stderr)?.[1]).toBe(shown)
  })
})

test.each([
  [{NATS_URL: url, NATS_TIMEOUT: '9s'}, `--server ${url}`],
  [{NATS_USER: 'u', NATS_PASSWORD: 'secret'}, '--user u --password env://NATS_PASSWORD'],
  [{NATS_USER: 'secret'}, '--token env://NATS_USER'],
  [{NATS_TOKEN: 'env://OTHER', OTHER: 'secret'}, '--token env://OTHER'],
  [{NATS_URL: login}, undefined],
  [{NATS_TIMEOUT: '9s'}, undefined],
])('before connecting, the variables %j become %s', async (env, shown) => {
  writeFileSync(join(home, 'list.yaml'), 'streams: [{name: A}]')
  const {stderr} = await nats('stream add --config list.yaml', {...options, env})
  expect(stderr).toContain('nats apply -f')
  expect(/to reach the same server, add (.*)/.exec(stderr)?.[1]).toBe(shown)
})

test('every command is known to connect or not', () => {
  const local =
    /^(audit:(analyze|checks)|auth:(?!account:(push|query|rm)|callout)|backup:(edit|info|lookup|validate)|bench:compare|cheat|completion|context:(?!explain)|errors|jwt|plugins|schema:(?!request)|server:(exec|generate|install|mappings|passwd|run))/
  const {commands} = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
  expect(Object.keys(commands).filter((id) => connects(id) === local.test(id))).toEqual([])
})

test('each command that connects gets the domain', () => {
  const given = {'js-domain': 'hub', 'no-context': true}
  expect(addConnectionFlags('`nats bench js pub async a`, `nats bench compare`', given, 0)).toMatch(
    /^`nats --js-domain hub bench js pub async a`, `nats bench compare`/,
  )
})

test('advice for a stream named --force can be pasted', async () => {
  await nats('stream add --subjects dash --defaults --max-msgs 1 --discard new -- --force', options)
  const {stderr} = await nats('pub dash a --jetstream --count 2', options)
  const [advice] = /(?<=nats )stream edit .*/.exec(stderr)!
  expect(advice).toBe('stream edit --max-msgs 2 -- --force')
  expect((await nats(advice.replace('edit', 'edit --force'), options)).code).toBe(0)
})

test.each([
  [shellLine`nats kv get ${'B'} ${'-k'}`, 'nats kv get B -- -k'],
  [shellLine`nats kv purge ${'-B'} ${'a -b'} --ttl ${'-1'}`, "nats kv purge --ttl -1 -- -B 'a -b'"],
  [shellLine`nats stream purge OBJ_${'-B'} --seq ${-1}`, 'nats stream purge OBJ_-B --seq -1'],
  [shellLine`nats ${['--context', 'a']} stream ls`, 'nats --context a stream ls'],
])('%s has its names with a dash after --', (line, expected) => expect(line).toBe(expected))

test('--no-context ignores the variable', async () => {
  const line = `kv put PLAIN key value --ttl 1h --no-context --server ${login}`
  const {stderr} = await nats(line, {...options, env: {NATS_CONTEXT: 'stage'}})
  expect(stderr).toContain('to reach the same server, add --no-context --server')
})

test('findings name the context of the variable', async () => {
  await nats('stream add JOBS --subjects jobs --retention interest --defaults', options)
  const {stdout} = await nats('lint JOBS --json', {...options, env: {NATS_CONTEXT: 'stage'}})
  expect(stdout).toContain('nats --context stage ')
})

test('--trace shows a response as it is', async () => {
  const {stderr} = await nats('kv info PLAIN --trace --context stage', options)
  expect(stderr).toContain('nats stream ls')
  expect(stderr).not.toContain('same server')
})

test.each(['apply --dry-run', 'diff'])('the plan of %s names the flags', async (command) => {
  await nats.each(
    ['stream add A --subjects a --defaults', 'stream add B --subjects b --defaults'],
    options,
  )
  const file = 'streams: [{name: A, subjects: [b]}, {name: B, subjects: [a]}]'
  writeFileSync(join(home, 'exchange.yaml'), file)
  const {stdout} = await nats(`${command} -f exchange.yaml --context stage`, options)
  expect(stdout).toMatch(/nats stream edit .*\n +to reach the same server, add --context stage/)
})

describe('the login of advice', async () => {
  const {url} = await startServer({
    jetstream: true,
    config: `system_account: SYS, no_auth_user: app, accounts {
      APP { jetstream: enabled, users: [{user: app, password: secret}] }
      SYS { users: [{user: sys, password: secret}] }
    }`,
  })
  const home = temporaryFolder()
  const run = (line: string) => nats(line, {home})
  await nats.each(
    [
      `context add app --server ${url} --select`,
      `context add shop --server ${url} --user app --password secret`,
      `context add wrong --server ${url} --user app --password wrong`,
      `context add admin --server ${url} --user sys --password secret`,
      `context add site --server ${url}`,
      `context add site-sys --server ${url} --user sys --password secret`,
      'stream add JOBS --subjects jobs --retention interest --defaults',
      'kv add CACHE --max-bucket-size 1100',
      `kv put CACHE key ${'0'.repeat(1020)}`,
    ],
    {home},
  )

  test('is repeated without its password', async () => {
    const login = '--user app --password secret'
    for (const line of ['lint JOBS', 'kv put CACHE other value --ttl 1h']) {
      const {stdout, stderr} = await run(`${line} ${login}`)
      expect(stdout + stderr, line).toContain("--user app --password '***'")
      expect(stdout + stderr, line).not.toContain('secret')
    }
  })

  test('names the user of a variable beside a password', async () => {
    const {stdout} = await nats('lint JOBS --password secret', {home, env: {NATS_USER: 'app'}})
    expect(stdout).toContain("--user app --password '***'")
  })

  test.each([
    ['--context admin', `--server ${url}`],
    ['--user sys --password secret', '--max-bucket-size 2200'],
    ['--context site-sys --user sys --password secret', '--context site'],
  ])('of server doctor %s is that of the account for a bucket', async (flags, advised) => {
    const {stdout} = await run(`server doctor --check full --json ${flags}`)
    const commands = stdout.match(/nats kv edit CACHE[^"]*/g)
    expect(commands).not.toBeNull()
    for (const command of commands!) expect(command.slice(-advised.length)).toBe(advised)
    expect(commands!.join()).not.toMatch(/admin|sys/)
  })

  test('of server doctor keeps what else the context has', async () => {
    await run(`context add edge --server ${url} --user sys --password secret --js-domain hub`)
    const {stdout} = await run('server doctor --check full --json --context edge')
    expect(stdout).toMatch(`--server ${url} --js-domain hub"`)
  })

  test('is left out if the hint asks for another one', async () => {
    const {stderr, code} = await run('server list --context shop')
    expect([code, stderr]).toEqual([4, expect.stringContaining('log in as a system account user')])
    expect(stderr).not.toContain('shop')
  })

  test.each([
    ['stream ls --context wrong', /context explain.*\n.*add --context wrong\n/],
    ['context info wrong --connect', /`nats context explain wrong --connect`/],
  ])('is named for `context explain` after %s', async (line, hint) => {
    expect(await run(line)).toMatchObject({code: 4, stderr: expect.stringMatching(hint)})
  })
})

test.each([
  [{token: 'secret'}, '--token ***'],
  [{user: 'secret'}, '--user ***'],
  [{tlsfirst: false}, '--no-tlsfirst'],
  [{jwt: 'user.jwt', seed: 'secret'}, '--jwt user.jwt --seed ***'],
  [{'socks-proxy': 'socks5://u:secret@proxy:1080'}, '--socks-proxy socks5://u:***@proxy:1080'],
])('%j is repeated as %s', (flags, shown) => {
  expect(
    selectConnectionFlags({...flags, 'no-context': true})
      .slice(1)
      .join(' '),
  ).toBe(shown)
})

test('headers and values that read like a command stay as they are', async () => {
  const text = 'nats stream ORDERS is full'
  const flags = ['--context', 'stage', '--js-domain', 'hub']
  const header = ['--header', `Reason: ${text}`]
  const reply = nats.start(['reply', 'full', 'no', '--count', '1', ...header, ...flags], options)
  await reply.waitFor('stderr', /Listening/)
  const request = await nats(['request', 'full', 'tea', ...header, ...flags], options)

  writeFileSync(join(home, 'text.yaml'), `streams: [{name: TEXT, description: ${text}}]`)
  const diff = await nats('diff -f text.yaml --context stage', options)

  for (const shown of [request.stderr, (await reply.done).stderr, diff.stdout]) {
    expect(shown).toContain(text)
    expect(shown).not.toContain('same server')
  }
})

test('a quoted value beside advice stays as it is', () => {
  const values = 'description "nats stream \\" nats kv ls" → "nats kv other"'
  const flags = {'js-domain': 'hub', 'no-context': true}
  expect(addConnectionFlags(values, flags, 0)).toBe(values)
  expect(addConnectionFlags(`${values}; run nats stream edit S`, flags, 0)).toContain(
    `${values}; run nats --js-domain hub stream edit S`,
  )
})
