// How fast objects are stored and read, next to the object store of nats.js. Start-up counts in
// all. Objects are files on disk.
//
//   npm run bench -- stores-object        ROUNDS=5 BYTES=1073741824 npm run bench -- stores-object
import {execFileSync} from 'node:child_process'
import {createHash, randomBytes} from 'node:crypto'
import {createReadStream, rmSync, statfsSync} from 'node:fs'
import {open} from 'node:fs/promises'
import {join} from 'node:path'
import {Objm} from '@nats-io/obj'
import {BIN, compare, folder, startServer, timed} from './lab.mjs'

const BYTES = Number(process.env.BYTES ?? 1024 ** 3)
const CLIENT = join(import.meta.dirname, 'object-client.mjs')
const BUCKET = 'BENCH'
const BLOCK = 4 * 1024 * 1024

const {bavail, bsize} = statfsSync(folder)
if (bavail * bsize < 5 * BYTES) throw new Error(`${folder} needs ${5 * BYTES} bytes`)
const {url, nc, close} = await startServer()
const objm = new Objm(nc)
const [source, copy] = ['source', 'copy'].map((name) => join(folder, name))

const file = await open(source, 'w')
for (let left = BYTES; left > 0; left -= BLOCK) await file.write(randomBytes(Math.min(left, BLOCK)))
await file.close()
const wanted = await hashFile(source)

async function hashFile(path) {
  const hash = createHash('sha256')
  for await (const block of createReadStream(path, {highWaterMark: BLOCK})) hash.update(block)
  return hash.digest('base64')
}

function transfer(args) {
  // The data of the previous run must be on the disk.
  execFileSync('sync')
  return timed(BYTES / 1e6, args)
}

async function put(args) {
  await (await objm.create(BUCKET)).destroy()
  await objm.create(BUCKET)
  const result = await transfer(args)
  const {digest} = await (await objm.open(BUCKET)).info('source')
  if (Buffer.from(digest.slice(8), 'base64').toString('base64') !== wanted) {
    throw new Error(`${args.join(' ')} stored the digest ${digest}`)
  }

  return result
}

async function get(args) {
  rmSync(copy, {force: true})
  const result = await transfer(args)
  if ((await hashFile(copy)) !== wanted) throw new Error(`${args.join(' ')} wrote different data`)
  return result
}

const name = (verb) =>
  `object ${verb}, ${BYTES} random bytes, file storage (goal: 450 MB/s, under 200 MB)`
await compare([
  {
    name: name('put'),
    unit: ' MB/s',
    nats: () => put([BIN, 'object', 'put', BUCKET, 'source', '-f']),
    bare: () => put([CLIENT, 'put', url, BUCKET, 'source', source]),
  },
  {
    name: name('get'),
    unit: ' MB/s',
    nats: () => get([BIN, 'object', 'get', BUCKET, 'source', '-O', copy]),
    bare: () => get([CLIENT, 'get', url, BUCKET, 'source', copy]),
  },
])
await close()
