import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {startCluster} from '#support/servers/server.ts'

const store = place()
const tier = (replicas: number) => `--js-tier ${replicas} --js-disk 1MiB --js-streams 10`
await store.run(
  'auth init RENT',
  `auth account edit APP --no-jetstream --connections 10`,
  `auth account edit APP ${tier(1)} --js-stream-size-required`,
  'auth user add free APP --defaults --credential free.creds',
  `auth account add PAID ${tier(1)}`,
  `auth account edit PAID ${tier(3)}`,
  'auth user add paid PAID --defaults --credential paid.creds',
  `auth account add THREE ${tier(3)}`,
  'auth user add three THREE --defaults --credential three.creds',
  'auth init RENT --force',
)
const written = readFileSync(join(store.home, 'RENT.conf'), 'utf8')
const trust = written.match(/^(operator|system_account).*|^resolver_preload[\s\S]*?^}/gm)!
const cluster = await startCluster(3, {config: [...trust, 'resolver: MEMORY'].join('\n')})

type Finding = {check: string; command?: string; ways?: {text: string; command?: string}[]}

async function logIn(user: string) {
  const flags = `--no-context --server ${cluster[0]!.url} --creds ${user}.creds`
  const run = (...lines: string[]) => store.run(...lines.map((line) => `${line} ${flags}`))
  const lint = async (words: string): Promise<Finding[]> =>
    JSON.parse((await cluster.nats(`lint ${words} --json ${flags}`, store.options)).stdout).findings
  await run('server check jetstream --wait 40s')
  return {run, lint, flags}
}

const follow = (command: string) =>
  store.run(command.replace(/^nats /, '') + (command.includes(' edit ') ? ' --force' : ''))

test('all advice works with a free plan', async () => {
  const {run, lint} = await logIn('free')
  await run(
    'stream add FULL --subjects full --discard new --max-bytes 500KiB --defaults',
    `pub -J full ${'x'.repeat(10_000)} --count 50`,
    'stream add JOBS --subjects jobs --retention interest --max-bytes 100KiB --defaults',
    'kv add CONFIG --max-bucket-size 100KiB',
  )

  const findings = await lint('')
  const commands = findings
    .flatMap((finding) => [finding, ...(finding.ways ?? [])])
    .flatMap(({command}) => command ?? [])
  expect(commands.join('\n')).not.toContain('--replicas')
  expect(commands.join('\n')).toContain('stream edit FULL --max-bytes 662KiB')
  expect(findings.find(({check}) => check === 'replicas')?.ways?.[0]?.text).toContain('operator')
  for (const command of commands) await follow(command)
})

test('an account with a tier for three replicas is advised to use it', async () => {
  const {run, lint} = await logIn('paid')
  await run('stream add ONE --subjects one --defaults')

  const [replicas] = await lint('--check replicas')
  expect(replicas?.command).toContain('stream edit ONE --replicas 3')
  await follow(replicas!.command!)
})

test.each([
  ['paid', true],
  ['three', false],
])('a hint suggests one replica only if the account has that tier: %s', async (user, has) => {
  const {flags} = await logIn(user)
  const add = `stream add TAGGED --subjects tagged --replicas 3 --tag none --defaults ${flags}`
  const {stderr} = await store.fails(add, 1, 'servers without the tag none')
  expect(stderr.includes('--replicas 1')).toBe(has)
})
