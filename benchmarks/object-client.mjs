// Objects with plain nats.js, which `nats object put` and `get` are measured against: put|get URL
// BUCKET NAME FILE
import {createReadStream} from 'node:fs'
import {open} from 'node:fs/promises'
import {Readable} from 'node:stream'
import {Objm} from '@nats-io/obj'
import {connect} from '@nats-io/transport-node'

const [mode, url, bucket, name, file] = process.argv.slice(2)
const nc = await connect({servers: url})
const store = await new Objm(nc).open(bucket)

if (mode === 'put') {
  await store.put({name}, Readable.toWeb(createReadStream(file, {highWaterMark: 1024 * 1024})), {
    timeout: 60_000,
  })
} else {
  const {data, error} = await store.get(name)
  const handle = await open(file, 'w')
  for await (const chunk of data) await handle.write(chunk)
  await error
  await handle.close()
}
await nc.close()
