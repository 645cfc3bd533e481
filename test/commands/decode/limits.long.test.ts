import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {createAccount, createUser} from '@nats-io/nkeys'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import type {Claims} from '#topics/auth/jwt/claims.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {DECODED, REFUSED} from '../../../benchmarks/large-bodies.mjs'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('LARGE')

const schema = join(temporaryFolder(), 'text.avsc')
writeFileSync(schema, '"string"')

/** 1.5 GB of memory, and a minute of processor time. */
const LIMITS = 'ulimit -c 0 && ulimit -d 1500000 && ulimit -t 60'

/** Stores a body and a further message, and returns the end of what `subscribe` prints for them. */
async function subscribe({type, encoding, data}: {type?: string; encoding?: string; data: Buffer}) {
  const headers = Object.entries({'Content-Type': type, 'Content-Encoding': encoding})
  const given = headers.filter((header): header is [string, string] => header[1] !== undefined)
  await nats('stream purge LARGE --force')
  await client.publish(
    {subject: 'large.first', data, headers: given},
    {subject: 'large.next', data: 'the next one'},
  )

  const avro = type === 'application/avro' ? `--schema 'large.first=${schema}'` : ''
  const command = `nats subscribe --stream LARGE --all --count 2 --decode auto ${avro}`
  const {stdout, stderr} = await nats.shell(`${LIMITS} && ${command} | tail -c 200`)
  expect(stdout, stderr).toContain('the next one')
  return stderr
}

test.each(Object.entries(REFUSED))('%s: is refused', async (_, {error, create}) => {
  expect(await subscribe(create())).toMatch(new RegExp(`is printed as it is: .*${error}`))
})

test.each([
  'JSON, wide and deep',
  'JSON, one text',
  'JSON, numbers as keys',
  'JSON, escaped numbers as keys',
  'MessagePack, numbers as keys',
  'Avro, records',
] as const)('%s: is decoded', async (name) => {
  expect(await subscribe(DECODED[name]())).not.toContain('is printed as it is')
})

describe('JSON with numbers as keys', () => {
  /** Ten objects, with keys in three spellings. At 8 KB each, the body would take 800 MB. */
  const nested = `{"999":{"\\u003998":{"997" :${'{"996":'.repeat(7)}0${'}'.repeat(10)}`
  const objects = `[${Array(10_000).fill(nested).join()}]`
  const body = `{"name":"found","many":${objects}}`
  /** In KiB. Node reserves 512 MiB for code at its start, which `ulimit` counts although it is unused. */
  const limit = 600_000 + (process.env.NATS_PROGRAM ? 0 : 512 * 1024)
  const folder = temporaryFolder()
  const file = join(folder, 'body.json')

  async function run(command: string) {
    const {stdout, stderr} = await nats.shell(
      `ulimit -c 0 && ulimit -d ${limit} && { ${command}; echo "exit code $?"; } | tail -c 100`,
    )
    expect(stdout, stderr).toContain('exit code 0')
  }

  beforeAll(async () => {
    writeFileSync(file, body)
    await client.createStream('KEYS')
    await client.store([{subject: 'keys.a', body}])
    await nats('kv add KEYS')
    await client.store([{subject: '$KV.KEYS.a', body}])
    await nats('object add KEYS')
    await client.store([{subject: '$O.KEYS.M.Zm91bmQ=', body}])
  })

  test.each([
    `stream cat KEYS --decode json --expression 'decoded.name == "found"' --json`,
    `stream cat KEYS --format '{{Field "name"}}'`,
    'stream grep KEYS found --json-path name',
    'stream get KEYS 1 --decode json --json',
    'kv get KEYS a --decode json --json',
    'object ls KEYS',
  ])('in a message: %s', (command) => run(`nats ${command}`))

  test.each(['json', 'msgpack', 'cbor'])('in a body for --encode %s', (format) =>
    run(`nats publish other --encode ${format} --force-stdin <'${file}'`),
  )

  test('in a record', () => {
    const record = join(folder, 'record.json')
    writeFileSync(record, `{"subject":"other","data":"","decoded":null,"more":${objects}}`)
    return run(`nats publish --ndjson <'${record}'`)
  })

  test('in a JWT', () => {
    const jwt = join(folder, 'user.jwt')
    const many = Array(8000).fill(JSON.parse(nested))
    const claims = {sub: createUser().getPublicKey(), nats: {type: 'user', version: 2, many}}
    writeFileSync(jwt, signJwt(claims as unknown as Claims, createAccount()))
    return run(`nats jwt decode '${jwt}' --json`)
  })
})
