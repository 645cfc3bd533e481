import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const HASH = /^\$2a\$11\$[\w./]{53}\n$/

test.each(['2.9', '2.10', 'newest'] as const)(
  'nats-server %s accepts the hashes',
  async (version) => {
    const passwords = [`"quoted' \\ $5 {a}`, 'pässwörd\u0007 日本語', 'x'.repeat(72)]
    const hashes = await Promise.all(
      passwords.map(async (password) =>
        (await nats(['server', 'passwd', '--pass', password, '-c', '4'])).stdout.trim(),
      ),
    )

    const users = hashes.map((hash, i) => `{user: u${i}, password: ${hash}}`)
    const {url} = await startServer({version, config: `authorization { users: [${users}] }`})
    for (const [i, pass] of passwords.entries()) await connectTo(url, {user: `u${i}`, pass})
    await expect(
      connectTo(url, {user: 'u0', pass: passwords[1], reconnect: false}),
    ).rejects.toThrow(/Authorization/)
  },
)

test('reads the password from a flag, stdin or the variable, and does not show it', async () => {
  const line = 'server passwd --json'
  const runs = [
    nats([...line.split(' '), '--pass', 'secret secret']),
    nats(`${line} --pass -`, {stdin: 'secret secret\n'}),
    nats(line, {env: {PASSWORD: 'secret secret'}}),
  ]

  for (const {stdout, stderr, code} of await Promise.all(runs)) {
    expect(`${JSON.parse(stdout).hash}\n`).toMatch(HASH)
    expect({stderr, code, secret: stdout.includes('secret')}).toEqual({
      stderr: '',
      code: 0,
      secret: false,
    })
  }
})

test('prompts twice for the password, and does not show it', async () => {
  const terminal = nats.inTerminal('server passwd')
  await terminal.waitFor('stdout', /Password/)
  terminal.write('short\r')
  await terminal.waitFor('stdout', /at least 10 characters/)
  terminal.write('er secret\r')
  await terminal.waitFor('stdout', /Password again/)
  terminal.write('other\r')
  await terminal.waitFor('stdout', /the two entries differ/)
  terminal.write('\u0015shorter secret\r')

  const {stdout, code} = await terminal.done
  expect(stdout).toMatch(/\$2a\$11\$[\w./]{53}\r\n$/)
  expect({
    secret: /short|secret|other\b(?! one)/.test(stdout.replace('another one', '')),
    code,
  }).toEqual({
    secret: false,
    code: 0,
  })
})

test('prints a generated password, which the server accepts', async () => {
  const {stdout} = await nats('server passwd --generate --cost 4')
  expect(stdout).toMatch(
    /^Generated password: [\dA-Za-z]{22}\n {7}bcrypt hash: \$2a\$04\$[\w./]{53}\n$/,
  )
  const [pass, hash] = [...stdout.matchAll(/: (\S+)/g)].map((match) => match[1]!)
  const {url} = await startServer({config: `authorization { user: u, password: ${hash} }`})
  await connectTo(url, {user: 'u', pass})
})

testRefusals('server passwd', [
  ['', 'cannot prompt for "Password"\nnats: hint: pass --pass instead'],
  ['--pass 123456789', 'the password must be at least 10 characters long'],
  [['--pass', 'é'.repeat(37)], 'the password must be at most 72 bytes long'],
  ['--pass 1234567890 --cost 3', '--cost: "3" is not a bcrypt cost; give a number from 4 to 31'],
  ['--pass 1234567890 --cost 32', '--cost: "32" is not a bcrypt cost'],
  ['--pass 1234567890 --generate', '--generate and --pass contradict each other'],
])

test('rejects passwords that are not UTF-8', async () => {
  await nats.fails('server passwd --pass -', 2, 'is not UTF-8 text', {
    stdin: Buffer.from('gr\xfc\xdfe gr\xfc\xdfe', 'latin1'),
  })
})
