import {readFile} from 'node:fs/promises'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const config = `
  jetstream: {max_file: 2GB}
  accounts {
    MAIN: {jetstream: enabled, users: [{user: main, password: p}]}
    NOJS: {users: [{user: nojs, password: p}]}
  }
  no_auth_user: main`
const {nats} = await startServer({config, jetstream: true})

test.each(['stream add NEW --subjects n --defaults', 'stream ls'])(
  'without JetStream, %s exits with 7',
  async (line) => {
    await nats.fails(
      `${line} --user nojs --password p`,
      7,
      'JetStream not enabled for account (10039)',
    )
  },
)

test('add sets no duplicate window, because the server may limit it to less than the default', async () => {
  const strict = await startServer({
    jetstream: true,
    config: 'jetstream { limits { duplicate_window: 30s } }',
  })
  const {config} = await strict.nats.json('stream add WINDOW --subjects window --defaults')
  expect(config.duplicate_window).toBe(30e9)
})

test('info shows times in the time zone of the user', async () => {
  const created = Date.parse(
    (await nats.json('stream add ZONE --subjects zone --defaults')).created,
  )
  const show = async (TZ: string) =>
    (await nats('stream info ZONE', {env: {TZ}})).stdout.split('\n')[0]!.slice(-19)
  expect(Date.parse(`${await show('Asia/Tokyo')}+09:00`)).toBe(Math.floor(created / 1000) * 1000)
  expect(Date.parse(`${await show('America/St_Johns')}-03:30`)).toBe(
    Math.floor(created / 1000) * 1000,
  )
})

test('the editor gets the configuration as YAML, with a comment on every field', async () => {
  await nats(
    'stream add EY --subjects ey --defaults --max-age 36h --max-msgs-per-subject 9007199254740993',
  )
  const edit = (EDITOR: string) => nats('stream edit EY -i --force', {env: {EDITOR}})

  const copy = join(temporaryFolder(), 'copy.yaml')
  const same = await edit(`f() { cp "$1" ${copy}; }; f`)
  expect(same).toMatchObject({code: 0, stdout: 'No difference in configuration\n', stderr: ''})
  const text = await readFile(copy, 'utf8')
  expect(text).toMatch(/\n# \w.*\nmax_msgs_per_subject: 9007199254740993\n/)
  expect(text).toMatch(/\n# \w.*\nmax_age: 1d12h\n/)
  expect(text).not.toContain('_nats.')

  const edited = await edit(
    "sed -i.old 's/^max_msgs: .*/max_msgs: 6/; s/^max_age: .*/max_age: 7d/'",
  )
  expect(edited.stdout).toContain('- max_msgs: -1\n+ max_msgs: 6\n')
  expect(edited.stdout).toContain('+ max_age: 168h0m0s\nStream EY was updated')
  const {stdout} = await nats('stream info EY --json')
  expect(stdout).toContain('"max_msgs": 6,')
  expect(stdout).toContain('"max_msgs_per_subject": 9007199254740993,')
})

test.each([
  ['s/^name: .*/name: OTHER/', 2, 'name cannot be changed; it must stay "EK"'],
  ['s/^storage: .*/storage: disk/', 2, '/storage: must be one of file, memory but is "disk"'],
  [
    's/^max_age: .*/max_age: soon/',
    2,
    '/max_age: must be a duration: 1h30m, or a whole number of nanoseconds',
  ],
  ['s/^max_age: .*/max_aeg: 1h/', 2, 'unknown field: max_aeg'],
  ['s/^max_age: .*/max_age: [/', 2, 'not YAML'],
  [
    's/^max_age: .*/max_age: 1ms/',
    1,
    'could not edit Stream EK: max age needs to be >= 100ms (10052)',
  ],
])(
  'invalid edited text is kept, and the stream does not change: %s',
  async (change, code, message) => {
    await nats('stream add EK --subjects ek --defaults')
    const env = {EDITOR: `sed -i.old '${change}'`, TMPDIR: temporaryFolder()}
    const {stderr} = await nats.fails(
      'stream edit EK -i --force',
      code,
      'Stream EK was not changed: ',
      {env},
    )
    expect(stderr).toContain(message)
    expect(
      await readFile(stderr.match(/the edited text is kept in (.*)\n/)![1]!, 'utf8'),
    ).toContain('subjects:')

    expect((await nats.json('stream info EK')).config).toMatchObject({
      name: 'EK',
      max_age: 0,
      storage: 'file',
    })
  },
)
