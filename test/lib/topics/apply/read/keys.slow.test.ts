import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {toJson} from '#core/base/json.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {seeded} from '#support/random/manifests.ts'
import {applyPlanned} from '#support/run/apply.ts'
import {startServer} from '#support/servers/server.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'
import {readManifests} from '#topics/apply/read/read.ts'
import {renderMarkdown} from '#topics/apply/report/markdown.ts'
import {renderChange, toRecord} from '#topics/apply/report/render.ts'
import {getValue} from '#topics/kv/read.ts'
import {deleteKey, putValue} from '#topics/kv/write.ts'

const SECRET = 'x7Qhunter2'
const folder = temporaryFolder()
const file = join(folder, 'a.yaml')
const read = (text: string) => {
  writeFileSync(file, text)
  return readManifests([file], {env: {SECRET}, reporter: SILENT})
}

/** Text that can occur before, in or after a password without quotes. */
const NOISE = [...' "\'!&*{}[]%@`|>#:,?$\\\t', ': ', '- ', ' #', '!!', 'more', SECRET]

test('no error contains a value, even if special characters surround the value', async () => {
  const random = seeded(1)
  const noise = () =>
    Array.from(
      {length: Math.floor(random() * 4)},
      () => NOISE[Math.floor(random() * NOISE.length)],
    ).join('')

  const leaks: string[] = []
  let errors = 0
  for (let i = 0; i < 1500; i++) {
    const value = noise() + SECRET + noise()
    const text = `buckets:\n  - name: C\n    keys:\n      theme: dark\n      password: ${value}\n      last: one\n`
    await read(text).catch((error) => {
      errors++
      if (error.message.includes(SECRET.slice(1))) leaks.push(`${value}: ${error.message}`)
    })
  }

  expect(leaks).toEqual([])
  expect(errors).toBeGreaterThan(200)
})

describe('with a server', async () => {
  const {url} = await startServer({jetstream: true})
  const connection = await openConnection(resolveSettings({server: url}, {}, undefined, '0'), {
    reporter: SILENT,
    lost() {},
  })
  atEnd(() => closeConnection(connection))

  const api = new JetStreamApi(connection, {timeout: 5000})
  const plan = async (text: string) => (await planChanges(api, await read(text), {})).changes
  const apply = async (text: string) => applyPlanned(api, await plan(text))
  const storedIn = async (bucket: string, key: string) =>
    String((await getValue(Bucket.assume(api, bucket), key)).value)

  test('the output of a plan contains no values', async () => {
    const old = 'buckets: [{name: PLAN, keys: {a: {env: SECRET}, b: x}}]'
    const plans = [await plan(old)]
    await apply(old)
    plans.push(await plan('buckets: [{name: PLAN, keys: {a: changed, b: {env: SECRET}}}]'))

    expect(
      plans.map((changes) =>
        changes.map((change) => [change.kind === 'key' && change.key, change.action]),
      ),
    ).toEqual([
      [
        [false, 'create'],
        ['a', 'create'],
        ['b', 'create'],
      ],
      [
        ['a', 'update'],
        ['b', 'update'],
      ],
    ])

    for (const changes of plans) {
      const shown = [
        renderMarkdown({changes, records: [], unmanaged: []}),
        ...changes.map(renderChange),
        toJson(changes.map(toRecord)),
      ].join()
      expect(shown).toContain('PLAN')
      expect(shown).not.toContain(SECRET)
      expect(shown).not.toContain('changed')
    }
  })

  test('a value that somebody else changed meanwhile is reported and kept', async () => {
    await apply('buckets: [{name: RACE, keys: {old: one, gone: one}}]')
    const bucket = Bucket.assume(api, 'RACE')
    await deleteKey(bucket, 'gone')
    const changes = await plan('buckets: [{name: RACE, keys: {old: two, gone: two, fresh: two}}]')
    for (const key of ['old', 'fresh']) await putValue(bucket, key, Buffer.from('theirs'))
    const outcomes = await applyPlanned(api, changes)

    expect(
      outcomes.map(({change, ...outcome}) => [change.kind === 'key' && change.key, outcome]),
    ).toMatchObject([
      ['fresh', {status: 'failed', error: 'it was created meanwhile', isTemporary: true}],
      ['gone', {status: 'done'}],
      ['old', {status: 'failed', error: 'it was changed meanwhile', isTemporary: true}],
    ])

    expect([
      await storedIn('RACE', 'old'),
      await storedIn('RACE', 'fresh'),
      await storedIn('RACE', 'gone'),
    ]).toEqual(['theirs', 'theirs', 'two'])
  })

  test('thousands of keys are compared, also among many others', async () => {
    const keysOf = (count: number, value: string) =>
      Object.fromEntries(Array.from({length: count}, (_, i) => [`k.${i}`, value]))
    const file = (count: number, value: string) =>
      JSON.stringify({buckets: [{name: 'MANY', keys: keysOf(count, value)}]})
    const outcomes = await apply(file(3000, 'a'))
    expect(outcomes.filter(({status}) => status === 'done')).toHaveLength(3001)
    expect(await plan(file(3000, 'a'))).toEqual([])
    expect(await plan(file(3000, 'b'))).toHaveLength(3000)
    expect(await plan(file(20, 'a'))).toEqual([])
    expect(await plan(file(20, 'b'))).toHaveLength(20)
  })
})
