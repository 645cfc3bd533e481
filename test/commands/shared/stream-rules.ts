// Tries a rule of stream-checks.ts with each command that can meet it.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import type {Nats} from '#support/run/cli.ts'

/** The stream KV_B has the settings `before`, and the command adds those of `after`. */
export type Rule = {
  /** Some of `create update recreate`. */
  applies: string
  /** Lines that run before the stream exists. */
  setUp?: string[]
  before: {mirror?: object; [field: string]: unknown}
  /** Lines that run when it exists. */
  next?: string[]
  isReady?(info: {sources?: {lag: number}[]}): boolean
  after: object
  /** `after` as flags of streams, and of buckets. */
  flags?: string
  bucketFlags?: string
  says: string
  isRefused?: boolean
}

const mirrorFlag = ({before}: Rule, flag: string) => (before.mirror ? flag : '')

const COMMANDS: [action: string, name: string, toLine: (rule: Rule) => string | undefined][] = [
  ['create', 'stream add --config', () => 'stream add --config after.json'],
  ['create', 'apply', () => 'apply -f after.json --yes'],
  [
    'create',
    'stream add',
    (rule) =>
      `stream add KV_B ${mirrorFlag(rule, '--mirror KV_ORIGIN') || '--subjects b'} ${rule.flags} --defaults`,
  ],
  [
    'create',
    'kv add',
    (rule) => `kv add B ${rule.bucketFlags} ${mirrorFlag(rule, '--mirror ORIGIN')}`,
  ],
  ['update', 'stream edit --config', () => 'stream edit KV_B --config after.json --force'],
  ['update', 'stream add --update', () => 'stream add --config after.json --update --force'],
  ['update', 'apply', () => 'apply -f after.json --yes'],
  ['update', 'stream edit', ({flags}) => flags && `stream edit KV_B ${flags} --force`],
  ['update', 'kv edit', ({bucketFlags}) => bucketFlags && `kv edit B ${bucketFlags} --force`],
  [
    'update',
    'kv add --update',
    ({bucketFlags}) => bucketFlags && `kv add B ${bucketFlags} --update`,
  ],
  ['recreate', 'apply --recreate', () => 'apply -f after.json --recreate --yes'],
]

/** @param openAccount returns `nats` for an account without streams */
export function testRule(rule: Rule, openAccount: () => Nats | Promise<Nats>) {
  const {applies, setUp = [], next = [], before, after, isReady, says, isRefused = false} = rule
  const commands = COMMANDS.filter(
    ([action, , toLine]) => applies.split(' ').includes(action) && toLine(rule),
  )

  test.each(commands)('%s with %s', async (action, _, toLine) => {
    const nats = await openAccount()
    const cwd = temporaryFolder()
    const base = {name: 'KV_B', retention: 'limits', storage: 'file', ...before}
    const storage = action === 'recreate' ? 'memory' : 'file'
    writeFileSync(join(cwd, 'before.json'), JSON.stringify(base))
    writeFileSync(join(cwd, 'after.json'), JSON.stringify({...base, ...after, storage}))
    const readConfig = async () =>
      (await nats('stream info KV_B --json')).stdout.split('"state"')[0]

    await nats.each(setUp)
    if (action !== 'create') {
      expect(await nats('stream add --config before.json', {cwd})).toMatchObject({code: 0})
      await nats.each(next)
      if (isReady) {
        await expect.poll(async () => isReady(await nats.json('stream info KV_B'))).toBe(true)
      }
    }
    const configBefore = await readConfig()

    const {code, stderr} = await nats(toLine(rule)!.trim(), {cwd})
    expect(stderr).toContain(says)
    expect({hasFailed: code !== 0, isUnchanged: (await readConfig()) === configBefore}).toEqual({
      hasFailed: isRefused,
      isUnchanged: isRefused,
    })
  })
}
