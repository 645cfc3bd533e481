// How fast the commands for many keys of a bucket are, next to plain loops with nats.js. Start-up
// counts in all.
//
//   npm run bench -- stores-kv        ROUNDS=5 KEYS=500000 ENTRIES=200000 npm run bench -- stores-kv
import {join} from 'node:path'
import {setTimeout as delay} from 'node:timers/promises'
import {BIN, check, compare, countLines, folder, startServer, timed} from './lab.mjs'

const KEYS = Number(process.env.KEYS ?? 500_000)
const ENTRIES = Number(process.env.ENTRIES ?? 200_000)
const VALUE = 'x'.repeat(100)
const CLIENT = join(import.meta.dirname, 'stores-kv-client.mjs')

const [out, file] = ['out', 'entries.ndjson'].map((name) => join(folder, name))
const {url, nc, api, close} = await startServer()
const bare = (mode, ...rest) => [CLIENT, mode, url, ...rest.map(String)]

async function makeBucket(name, keys) {
  await api(`STREAM.DELETE.KV_${name}`)
  const limits = {
    max_msgs_per_subject: 1,
    discard: 'new',
    deny_delete: true,
    allow_rollup_hdrs: true,
    allow_direct: true,
  }

  await api(`STREAM.CREATE.KV_${name}`, {
    name: `KV_${name}`,
    subjects: [`$KV.${name}.>`],
    storage: 'file',
    ...limits,
  })

  for (let i = 0; i < keys; i++) {
    const subject = `$KV.${name}.users.k${i}`
    if (i % 5000 === 4999 || i === keys - 1) await nc.request(subject, VALUE, {timeout: 60_000})
    else nc.publish(subject, VALUE)
  }

  // The server needs a moment after so many writes.
  if (keys > 0) await delay(1000)
}

async function list(amount, args, enough) {
  const result = await timed(amount, args, {output: out, enough})
  check(args, await countLines(out), amount)
  return result
}

async function load(args) {
  await makeBucket('INTO', 0)
  const result = await timed(ENTRIES, args)
  const {state} = await api('STREAM.INFO.KV_INTO')
  check(args, state.messages, ENTRIES)
  return result
}

/** Bytes that `kv watch` prints for ENTRIES keys. */
const watchedBytes = () => {
  const digits = Array.from({length: ENTRIES}, (_, i) => String(i).length).reduce(
    (sum, length) => sum + length,
    0,
  )
  return ENTRIES * ('[2026-11-21 21:16:13] PUT WATCH > users.k: \n'.length + VALUE.length) + digits
}

await compare([
  {
    name: `kv ls, ${KEYS} keys to a file (goal: 200,000/s, under 200 MB)`,
    prepare: () => makeBucket('LIST', KEYS),
    nats: () => list(KEYS, [BIN, 'kv', 'ls', 'LIST']),
    bare: () => list(KEYS, bare('ls', 'LIST', out)),
  },
  {
    name: `kv watch, ${ENTRIES} initial values of 100 B to a file (goal: 200,000/s)`,
    prepare: () => makeBucket('WATCH', ENTRIES),
    nats: () => list(ENTRIES, [BIN, 'kv', 'watch', 'WATCH'], watchedBytes()),
    bare: () => list(ENTRIES, bare('watch', 'WATCH', out, ENTRIES)),
  },
  {
    name: `kv import, ${ENTRIES} entries of 100 B (goal: 80,000/s)`,
    prepare: () => timed(1, [BIN, 'kv', 'export', 'WATCH', '--output', file]),
    nats: () => load([BIN, 'kv', 'import', 'INTO', file]),
    bare: () => load(bare('import', 'INTO', file)),
  },
  {
    name: `kv del --pattern, ${ENTRIES} keys, next to their import`,
    prepare: async () => {
      await makeBucket('WATCH', ENTRIES)
      await timed(1, [BIN, 'kv', 'export', 'WATCH', '--output', file])
    },
    // Each round deletes the keys that it has imported.
    nats: () => timed(ENTRIES, [BIN, 'kv', 'del', 'INTO', '--pattern', 'users.>', '--force']),
    bare: () => load([BIN, 'kv', 'import', 'INTO', file]),
    bareName: 'kv import',
  },
  {
    name: `kv purge with a pattern, ${ENTRIES} keys, next to their import`,
    prepare: async () => {
      await makeBucket('WATCH', ENTRIES)
      await timed(1, [BIN, 'kv', 'export', 'WATCH', '--output', file])
    },
    nats: () => timed(ENTRIES, [BIN, 'kv', 'purge', 'INTO', 'users.>', '--force']),
    bare: () => load([BIN, 'kv', 'import', 'INTO', file]),
    bareName: 'kv import',
  },
])
await close()
