// A reader with --count N takes N messages from a consumer, and leaves the rest to other workers.
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {commands, typed} from '#support/program/build.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const COUNT = 3

const {nats, url} = await startServer({jetstream: true})
const {api, createStream, storeNumbers} = await connectTo(url)
await createStream('JOBS')
await storeNumbers('jobs.new', 20)

/** `@` is the name of the consumer. */
const READERS = [
  ['consumer next', 'JOBS @'],
  ['subscribe', '--stream JOBS --durable @'],
  ['subscribe', '--stream JOBS --durable @ --command true'],
  ['subscribe', '--stream JOBS --durable @ --backup @'],
]

let consumers = 0

test.each(READERS)('%s %s, alone and with each switch', async (name, words) => {
  const {flags} = commands.find((command) => typed(command) === name)!
  const switches = Object.values(flags)
    .filter((flag) => flag.type === 'boolean')
    .flatMap((flag) => [`--${flag.name}`, ...(flag.allowNo ? [`--no-${flag.name}`] : [])])
  const cwd = temporaryFolder()

  for (const one of ['', ...switches]) {
    const consumer = `C${++consumers}`
    const config = {durable_name: consumer, ack_policy: 'explicit'}
    await api(`CONSUMER.CREATE.JOBS.${consumer}`, {stream_name: 'JOBS', config})

    const line = `${name} ${words.replaceAll('@', consumer)} --count ${COUNT} ${one}`
    const {code} = await nats(line, {cwd})
    const {delivered} = await api(`CONSUMER.INFO.JOBS.${consumer}`)
    const isRefused = code === 2 && one !== ''
    expect({line, code, taken: delivered.consumer_seq}).toEqual(
      isRefused ? {line, code, taken: 0} : {line, code: 0, taken: COUNT},
    )
  }
})
