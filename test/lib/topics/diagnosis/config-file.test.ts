import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {NotFoundError} from '#core/base/errors.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {readChecks} from '#topics/diagnosis/check/config-file.ts'

/** Reads checks. Only the context prod exists. */
const read = (text: string) => {
  const file = join(temporaryFolder(), 'checks.yaml')
  writeFileSync(file, text)
  const checks = readChecks(file, async (name) => {
    if (name !== undefined && name !== 'prod') {
      throw new NotFoundError(`context not found: "${name}"`)
    }
    return resolveSettings(
      {},
      {},
      name === undefined ? undefined : {name, context: {url: 'nats://prod:4222'}},
    )
  })
  return checks.catch((error) => {
    throw new Error(error.message.replaceAll(file, 'F'))
  })
}

test('reads the name, kind, properties and context of checks', async () => {
  const checks = await read(`
    context: prod
    checks:
      - name: orders
        kind: stream
        properties: {stream: ORDERS, msgs-critical: 10k}
      - {name: js, kind: jetstream, properties: {replicas: false}}
      - {name: all, kind: jetstream}
  `)

  expect(checks.map(({name, check, prepared}) => [name, check.suite, prepared.item])).toEqual([
    ['orders', 'stream', 'ORDERS'],
    ['js', 'jetstream', 'JetStream'],
    ['all', 'jetstream', 'JetStream'],
  ])
  expect(checks[0]!.settings.server.value).toMatchObject([{host: 'prod'}])
  expect(new Set(checks.map(({settings}) => settings)).size).toBe(1)
})

test('reports all mistakes with their positions', () =>
  expect(
    read(`context: nosuch
checks:
  - {name: a, kind: conection}
  - {kind: jetstream, name: b, propertys: 1}
  - {name: c, kind: stream, context: prod, properties: {streem: X, msgs-critical: many}}
  - {name: d, kind: jetstream, context: prod, properties: {mem-warn: 90, mem-critical: 50}}
  - {name: e, kind: request, context: prod, properties: {subject: a b}}
  - {name: f, kind: connection, context: prod}
  - {name: f, kind: connection, context: prod}
  - {kind: connection, context: prod}
`),
  ).rejects.toThrow(`F:1:10: context not found: "nosuch"
F:3:21: kind: "conection" is not valid; did you mean connection?
F:4:32: a check has no "propertys"; did you mean properties?
F:5:44: a check of kind stream needs the property stream
F:5:57: a check of kind stream has no "streem"; did you mean stream?
F:5:83: msgs-critical: "many" is not a count; give a whole number from 0 up, for example 1000 or 10k
F:6:70: mem-warn is above mem-critical: the warning would come after the critical alert
F:7:67: subject "a b" contains whitespace; write it like "a.b"
F:9:5: two checks are called "f"; give one another name
F:10:5: a check has a name`))

test.each([
  ['', 'F:1:1: a configuration must be a mapping, with lines of NAME: VALUE'],
  ['checks: 1', 'F:1:9: checks must be a list, for example - name: orders'],
  ['- a', 'F:1:1: a configuration must be a mapping, with lines of NAME: VALUE'],
  ['checks: [', 'F:1:10: not YAML'],
  ['#'.repeat(2 ** 20 + 1), '"F" is too large: the maximum is 1 MiB'],
])('rejects %j', (text, message) => expect(read(text)).rejects.toThrow(message))

test('reports a missing file', () =>
  expect(readChecks('no-such.yaml', async () => resolveSettings({}, {}))).rejects.toThrow(
    '"no-such.yaml": there is no such file',
  ))

test('accepts the example in docs/guides/checks.md', async () => {
  const text = readFileSync(join(ROOT, 'docs', 'guides', 'checks.md'), 'utf8')
  const [, example] = /```yaml\n(context[\s\S]*?)```/.exec(text)!
  expect(await read(example!.replace('prod-sys', 'prod'))).toHaveLength(3)
})
