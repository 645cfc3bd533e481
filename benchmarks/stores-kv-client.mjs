// Plain loops with nats.js, for stores-kv.mjs: MODE URL BUCKET and more.
import {closeSync, createReadStream, openSync, writeSync} from 'node:fs'
import {createInterface} from 'node:readline'
import {Kvm} from '@nats-io/kv'
import {connect} from '@nats-io/transport-node'

const [mode, url, bucket, file, count] = process.argv.slice(2)
const nc = await connect({servers: url})
const kv = await new Kvm(nc).open(bucket)

/** Writes lines to a file, many at a time. */
function writer(path) {
  const fd = openSync(path, 'w')
  let text = ''
  return {
    line(line) {
      text += `${line}\n`
      if (text.length > 1 << 16) this.flush()
    },
    flush() {
      writeSync(fd, text)
      text = ''
    },
    close() {
      this.flush()
      closeSync(fd)
    },
  }
}

const modes = {
  async ls() {
    const out = writer(file)
    for await (const key of await kv.keys()) out.line(key)
    out.close()
  },
  async watch() {
    const out = writer(file)
    let left = Number(count)
    for await (const {operation, key, created, string} of watchEntries(await kv.watch())) {
      out.line(`[${created.toISOString()}] ${operation} ${bucket} > ${key}: ${string}`)
      if (--left === 0) break
    }
    out.close()
  },
  async import() {
    let open = []
    for await (const line of createInterface({input: createReadStream(file)})) {
      const {key, value} = JSON.parse(line)
      open.push(kv.put(key, value))
      if (open.length < 1000) continue
      await Promise.all(open)
      open = []
    }
    await Promise.all(open)
  },
}

async function* watchEntries(entries) {
  for await (const entry of entries) {
    yield {
      operation: entry.operation,
      key: entry.key,
      created: entry.created,
      string: entry.string(),
    }
  }
}

await modes[mode]()
await nc.close()
