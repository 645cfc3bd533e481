// The rules of --allow. tasks.slow.test.ts runs the tasks on servers.
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {TASKS} from '#topics/auth/account/tasks.ts'

test('prints a block without a server or a store, with the prefix that the application must set', async () => {
  const line =
    'auth permissions --allow publish:orders.> --allow serve:stock --inbox-prefix _INBOX_shop'
  const permissions = {
    publish: {allow: ['orders.>']},
    subscribe: {allow: ['stock', '$SRV.>', '_INBOX_shop.>']},
    allow_responses: true,
  }
  expect(await nats.json(line)).toEqual(permissions)
  const block = `permissions: ${JSON.stringify(permissions, undefined, 2)}\n`
  const stdout = `# The application must set the inbox prefix _INBOX_shop\n${block}`
  expect(await nats(line)).toMatchObject({code: 0, stdout, stderr: ''})
})

test('the help and Tab have all tasks', async () => {
  const {stdout: help} = await nats('auth permissions --help')
  const {stdout: offered} = await nats([
    '__complete',
    'fish',
    'auth',
    'user',
    'add',
    'kim',
    '--allow',
    '',
  ])
  for (const name of Object.keys(TASKS)) {
    expect(help).toContain(`- ${name}:`)
    expect(offered).toMatch(new RegExp(`^${name}:?\\t`, 'm'))
  }
})

test.each(['serve:a', 'subscribe:a'])(
  '%s needs no inbox, and may publish nothing',
  async (task) => {
    expect((await nats.json(`auth permissions --allow ${task}`)).publish).toEqual({
      allow: ['_NONE'],
    })
  },
)

test('only an inbox prefix or a domain on the line counts', async () => {
  const {run, fails, options} = place()
  await run(
    'context add mine --server 127.0.0.1:1 --inbox-prefix _INBOX_me --js-domain hub --select',
  )
  const line = 'auth permissions --allow monitor'
  await fails(line, 2, '--allow needs --inbox-prefix')

  const inShell = (text: string) =>
    nats('shell --inbox-prefix _INBOX_me --js-domain hub', {...options, stdin: text})
  for (const text of [line, `${line} | cat`]) {
    expect((await inShell(text)).stderr).toContain('--allow needs --inbox-prefix')
  }
  const {stdout} = await inShell(`${line} --inbox-prefix _INBOX_app`)
  expect(stdout).toContain('"_INBOX_app.>"')
  expect(stdout).not.toMatch(/_INBOX_me|hub/)
})

test.each([
  ['', '--allow is missing'],
  ['--allow read:A', 'is not a task'],
  ['--allow publish:a,monitor', 'has a comma'],
  ['--allow consume:ORDERS', 'must have the form consume:STREAM/CONSUMER'],
  ['--allow consume:ORDERS/*', 'not a valid consumer name'],
  ['--allow read-stream:A.B', 'not a valid stream name'],
  ['--allow read-kv:A/eu.*', 'have a *'],
  ['--allow monitor --js-api-prefix shop', 'cannot be used with --allow'],
  ['--allow monitor --js-domain a,b', 'not a valid name'],
  ['--allow publish:{{name()}}', '--allow: template functions can only be used in roles'],
  ['--allow read-kv:A/', 'must have the form read-kv:BUCKET[/KEYS]'],
])('%s is refused', async (flags, error) => {
  await nats.fails(`auth permissions --inbox-prefix _INBOX ${flags}`.trim(), 2, error)
})

test.each([
  ['publish:>', 'the JetStream API, which can read and delete all streams, and the inboxes'],
  ['publish:$JS.>', 'the JetStream API'],
  ['subscribe:*.*.*', 'the inboxes of other users'],
  ['serve:_INBOX_other.>', 'the inboxes of other users'],
  ['subscribe:_INBOX_own.>', ''],
  ['subscribe:*.created', ''],
  ['subscribe:$JS.ACK.ORDERS.PACKER.>', ''],
])('%s warns of "%s"', async (task, text) => {
  const {code, stderr} = await nats(`auth permissions --allow ${task} --inbox-prefix _INBOX_own`)
  expect([code, stderr]).toEqual([0, text && expect.stringContaining(text)])
})

test.each([
  ['user', 'shop APP'],
  ['account keys', 'APP shop'],
])('%s edit replaces what is allowed, and says what it removes', async (topic, names) => {
  const {run, fails, claimsOf} = place()
  const read = () =>
    topic === 'user' ? claimsOf('APP', 'shop').nats : claimsOf('APP').nats.signing_keys[0].template
  const edit = `auth ${topic} edit ${names}`
  await run('auth init O')
  const tasks = '--allow serve:a --allow publish:b --inbox-prefix _INBOX_shop'
  await fails(
    `auth ${topic} add ${names} ${tasks} --max-responses 5 --pub-deny c`,
    0,
    'must set the inbox prefix _INBOX_shop',
  )

  await fails(`${edit} --allow serve:a`, 0, 'removed from the subjects allowed for publishing: "b"')
  expect(read()).toMatchObject({
    pub: {allow: ['_NONE'], deny: ['c']},
    sub: {allow: ['a', '$SRV.>']},
    resp: {max: 5},
  })
  await fails(
    `${edit} --allow serve:a --no-allow-pub-response`,
    2,
    'cannot be used with the task serve',
  )

  await fails(`${edit} --allow subscribe:a`, 0, 'removed from what is allowed: replies to requests')
  const before = read()
  expect(before.resp).toBeUndefined()
  await fails(`${edit} --inbox-prefix _INBOX_new`, 0, 'the permitted inbox stays')
  expect(read()).toEqual(before)
})

test('a role can have functions in its tasks, and its users cannot have tasks', async () => {
  const {run, fails, claimsOf} = place()
  await run(
    'auth init O',
    "auth account keys add APP device --allow 'write-kv:CONFIG/{{name()}}.>' --inbox-prefix '_INBOX_{{name()}}'",
  )
  const {pub, sub} = claimsOf('APP').nats.signing_keys[0].template
  expect([pub.allow[0], sub.allow]).toEqual(['$KV.CONFIG.{{name()}}.>', ['_INBOX_{{name()}}.>']])
  await fails(
    'auth user add kim APP --key device --allow serve:a',
    2,
    'the role device sets the permissions',
  )
})
