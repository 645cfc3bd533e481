import {execFileSync} from 'node:child_process'
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {parse, stringify} from 'yaml'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const COMMITS = 20

const GUIDE = readFileSync(new URL('../../../docs/guides/apply.md', import.meta.url), 'utf8')
const findStep = (event: string) =>
  new RegExp(`event_name == '${event}'\\s+run: (.*)`).exec(GUIDE)![1]!

// Each choice is a group of fields that the server can change in both directions.
const values = (field: string, ...all: unknown[]) => all.map((value) => ({[field]: value}))
const COMMON = [
  values('description', 'one', 'two'),
  values('replicas', 3, 2),
  values('max_bytes', '1MiB', '5MiB'),
  values('compression', 's2'),
  values('metadata', {team: 'a'}, {owner: 'b'}),
]
const STREAM = [
  ...COMMON,
  values('max_msgs', 2, 100),
  values('max_msgs_per_subject', 1, 5),
  [...values('max_age', '30s', '1d'), {max_age: '1h', duplicate_window: '10m'}],
  values('max_msg_size', '1KiB'),
  values('discard', 'new'),
  values('allow_direct', false),
  values('allow_rollup_hdrs', true),
  values('allow_atomic', true),
]
const CHOICES = {
  ORDERS: [...STREAM, values('republish', {src: 'orders.>', dest: 'copy.>'})],
  EVENTS: [...STREAM, values('subjects', ['events.>'], ['events.a', 'events.b'])],
  BILLING: [
    values('description', 'one', 'two'),
    [{filter_subject: 'orders.paid'}, {filter_subjects: ['orders.a', 'orders.b']}],
    [{ack_wait: '1m'}, {backoff: ['1s', '5s']}],
    values('max_deliver', 3, 10),
    values('max_ack_pending', 1, 5000),
    values('max_batch', 10),
    values('inactive_threshold', '1d'),
    values('headers_only', true),
    values('sample_freq', '50'),
    values('metadata', {team: 'a'}),
    ['overflow', 'pinned_client'].map((policy) => ({
      priority_policy: policy,
      priority_groups: ['a'],
    })),
  ],
  CONFIG: [...COMMON, values('history', 5, 64), values('ttl', '30s', '1d')],
  INVOICES: [...COMMON, values('ttl', '30s', '1d')],
}
const FIRST_FILE = {
  streams: [
    {name: 'ORDERS', subjects: ['orders.>'], consumers: [{name: 'BILLING'}]},
    {name: 'EVENTS'},
  ],
  buckets: [{name: 'CONFIG'}],
  objects: [{name: 'INVOICES'}],
}
const STREAMS = ['EVENTS', 'KV_CONFIG', 'OBJ_INVOICES', 'ORDERS']

/** Sets, changes or removes some fields of each resource. */
function edit(text: string, below: (limit: number) => number): string {
  const pick = <T>(list: T[]) => list[below(list.length)]!
  const file = parse(text)
  const entries = [...file.streams, ...file.streams[0].consumers, ...file.buckets, ...file.objects]
  for (const entry of [...entries, ...entries]) {
    const group = pick<object[]>(CHOICES[entry.name as keyof typeof CHOICES])
    for (const field of group.flatMap(Object.keys)) delete entry[field]
    if (below(3) > 0) Object.assign(entry, pick(group))
  }
  return stringify(file, {aliasDuplicateObjects: false})
}

test.each(listSeeds(1))(
  'commits and reverts leave a cluster as a first apply of the last commit would (seed %i)',
  async (seed) => {
    const {nats, url} = await startCluster(3)
    const {api} = await connectTo(url)
    const cwd = temporaryFolder()
    const path = join(cwd, 'nats', 'shop.yaml')
    const git = (line: string) =>
      execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...line.split(' ')], {
        cwd,
        env: {PATH: process.env.PATH, HOME: cwd},
        stdio: 'pipe',
      })
    const commit = (text: string) => {
      writeFileSync(path, text)
      git('add --all')
      git('commit --allow-empty --message change')
    }

    const allowed = STREAMS.map((name) => `--allow-delete ${name}`).join(' ')
    const runWorkflow = async () => {
      const text = readFileSync(path, 'utf8')
      const shown = await nats.shell(findStep('pull_request'), {cwd})
      expect(shown, text).toMatchObject({code: 0})
      const applied = await nats.shell(`${findStep('push')} ${allowed}`, {cwd})
      expect(applied, text).toMatchObject({code: 0})
      expect(applied.stdout.startsWith(shown.stdout), text).toBe(true)
      const nightly = await nats.shell(findStep('schedule'), {cwd})
      expect(nightly, text).toMatchObject({code: 0, stdout: 'No changes\n', stderr: ''})
    }
    const readConfigs = async () => {
      const subjects = [
        ...STREAMS.map((name) => `STREAM.INFO.${name}`),
        'CONSUMER.INFO.ORDERS.BILLING',
      ]
      return Promise.all(subjects.map(async (subject) => (await api(subject)).config))
    }

    mkdirSync(join(cwd, 'nats'))
    git('init')
    commit(stringify(FIRST_FILE))
    await runWorkflow()

    const {below} = generator(seed)
    for (let count = 0; count < COMMITS; count++) {
      if (count > 0 && below(3) === 0) git('revert --no-edit HEAD')
      else commit(edit(readFileSync(path, 'utf8'), below))
      await runWorkflow()
    }

    const afterCommits = await readConfigs()
    for (const name of STREAMS) await api(`STREAM.DELETE.${name}`)
    await runWorkflow()
    expect(afterCommits).toEqual(await readConfigs())
  },
  240_000,
)
