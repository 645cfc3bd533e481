import {createServer} from 'node:net'
import {headers} from '@nats-io/transport-node'
import {atEnd} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {evilEvents, serverAnswer, serviceAnswer, withHostileText} from './responses.ts'
import {CONSUMER, EVIL, KEY, OBJECT, SLY, STREAM} from './text.ts'

/**
 * Starts a server whose data and services are full of hostile text, and one that only sends such
 * text.
 */
export async function startServers(): Promise<{url: string; hostileUrl: string}> {
  const {url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  const about = {description: EVIL, metadata: {[EVIL]: EVIL}}
  await client.createStream(STREAM, {subjects: ['s.*'], storage: 'memory', ...about})

  for (const name of [CONSUMER, `D${SLY}`]) {
    const config = {
      durable_name: name,
      ack_policy: 'explicit',
      filter_subject: `s.${SLY}`,
      ...about,
    }
    await client.api(`CONSUMER.CREATE.${STREAM}.${name}.s.${SLY}`, {stream_name: STREAM, config})
  }

  const evilHeaders = headers()
  evilHeaders.append('H', EVIL)
  for (let i = 0; i < 3; i++) {
    await client.nc.request(`s.${SLY}`, EVIL, {timeout: 100_000, headers: evilHeaders})
  }

  const gaveUp = '$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED'
  await client.createStream(`L${SLY}`, {subjects: [`${gaveUp}.>`], ...about})
  const letter = {
    stream: STREAM,
    consumer: CONSUMER,
    deliveries: 1,
    reason: EVIL,
    timestamp: new Date(),
  }

  for (const stream_seq of [1, 99]) {
    await client.nc.request(`${gaveUp}.x.y`, JSON.stringify({...letter, stream_seq}), {
      timeout: 100_000,
    })
  }

  await client.nc.request(`${gaveUp}.x.y`, EVIL, {timeout: 100_000})

  const kv = {
    subjects: ['$KV.EVIL.>'],
    max_msgs_per_subject: 5,
    allow_rollup_hdrs: true,
    allow_direct: true,
  }
  await client.createStream('KV_EVIL', {...kv, ...about})

  await client.createStream('OBJ_EVIL', {
    subjects: ['$O.EVIL.C.>', '$O.EVIL.M.>'],
    allow_rollup_hdrs: true,
    ...about,
  })

  const meta = {
    bucket: 'EVIL',
    nuid: 'N',
    size: 0,
    chunks: 0,
    description: EVIL,
    headers: {[EVIL]: [EVIL]},
  }

  for (const more of [{}, {options: {link: {bucket: EVIL, name: EVIL}}}, {deleted: true}]) {
    const name = `${EVIL}${Object.keys(more)}`
    const subject = `$O.EVIL.M.${Buffer.from(name).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
    await client.nc.request(
      subject,
      JSON.stringify({...meta, ...more, name, metadata: {[EVIL]: EVIL}}),
      {
        timeout: 100_000,
      },
    )
  }

  await client.createStream('COUNT', {
    subjects: ['count.>'],
    allow_msg_counter: true,
    allow_direct: true,
  })

  const increment = headers()
  increment.append('Nats-Incr', '1')
  await client.nc.request(`count.${SLY}`, '', {timeout: 100_000, headers: increment})
  await client.createStream('KV_NONE', {subjects: ['$KV.NONE.>']})

  for (let i = 0; i < 2; i++) {
    await client.nc.request(`$KV.EVIL.${KEY}`, EVIL, {timeout: 100_000, headers: evilHeaders})
  }

  const chunk = {nuid: 'NUID', size: 1, chunks: 1, digest: EVIL}
  const object = {name: OBJECT, bucket: 'EVIL', ...about, headers: {[EVIL]: [EVIL]}, ...chunk}
  const metaSubject = `$O.EVIL.M.${Buffer.from(OBJECT).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
  await client.nc.request('$O.EVIL.C.NUID', 'x', {timeout: 100_000})
  await client.nc.request(metaSubject, JSON.stringify(object), {timeout: 100_000})

  // A JetStream API that adds hostile text to real responses.
  client.nc.subscribe('LIAR.API.>', {
    callback: (_, request) => {
      const response = client.nc.request(request.subject.replace('LIAR', '$JS'), request.data, {
        timeout: 100_000,
      })
      void response.then((answer) =>
        request.respond(JSON.stringify(withHostileText(answer.json()))),
      )
    },
  })

  client.nc.subscribe('FAULT.API.>', {
    callback: (_, request) => {
      request.respond(JSON.stringify({error: {code: 500, err_code: 10_000, description: EVIL}}))
    },
  })

  // Outside the system account, only this test responds to these subjects.
  for (const subject of ['SERVER.PING', 'SERVER.*.*', 'ACCOUNT.PING.*', 'CLAIMS.LIST']) {
    client.nc.subscribe(`$SYS.REQ.${subject}`, {
      callback: (_, request) => void request.respond(serverAnswer(request.subject)),
    })
  }

  for (const verb of ['PING', 'INFO', 'STATS']) {
    client.nc.subscribe(`$SRV.${verb}.*`, {
      callback: (_, request) => void request.respond(serviceAnswer()),
    })
  }

  client.nc.subscribe('ask.*', {
    callback: (_, request) => void request.respond(EVIL, {headers: evilHeaders}),
  })
  const chatter = setInterval(() => {
    client.nc.publish(`talk.${SLY}`, EVIL, {headers: evilHeaders})
    client.nc.publish(`$JS.API.STREAM.INFO.${SLY}`, EVIL)
    for (const event of evilEvents()) client.nc.publish('happens', event)
    client.nc.publish('question', EVIL, {headers: evilHeaders, reply: `back.${SLY}`})
  }, 50)

  const hostileServer = createServer((socket) => {
    const info = {
      server_id: EVIL,
      server_name: EVIL,
      version: '2.12.0',
      max_payload: 1024,
      headers: true,
      proto: 1,
    }
    socket.write(`INFO ${JSON.stringify(info)}\r\n`)
    socket.on('data', () => socket.end(`-ERR '${EVIL}'\r\n`)).on('error', () => {})
  })
  await new Promise<void>((resolve) => void hostileServer.listen(0, '127.0.0.1', resolve))
  const hostileUrl = `nats://127.0.0.1:${(hostileServer.address() as {port: number}).port}`
  atEnd(() => clearInterval(chatter))
  atEnd(() => hostileServer.close())
  return {url, hostileUrl}
}
