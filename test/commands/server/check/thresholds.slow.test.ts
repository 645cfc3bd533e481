// Each threshold once where its condition is true on a server, and once where it is not. Those of
// replicas are in outages.long.test.ts and cluster.slow.test.ts.
import {expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const LIMITS = '{max_mem: 1MB, max_file: 1MB, max_streams: 20, max_consumers: 10}'
const server = await startServer({
  name: 'S1',
  jetstream: true,
  config: ACCOUNTS.replace('enabled', LIMITS),
})
const authority = await certificateAuthority()
const secure = await startServer({
  name: 'S2',
  config: `${ACCOUNTS}\n${tlsConfig(await authority.issue('server'))}`,
})
const as = (user: string, {url} = server) => url.replace('://', `://${user}:p@`)
const app = server.nats.on(() => as('app'))
const creds = await secretFile('user.creds', operatorAuth().user('u', {expiresIn: 86_400}).creds)

const client = await connectTo(as('app'))
await client.createStream('S')
await client.createStream('MEMORY', {storage: 'memory'})
await client.store([
  {subject: 'memory.a', body: 'x'.repeat(200_000)},
  {subject: 's.a', body: 'one'},
  {subject: 's.a', body: 'two'},
  {subject: 's.a', body: 'three'},
  {subject: 's.large', body: 'x'.repeat(200_000)},
  {subject: 's.time', body: '1000000000'},
])
await client.createStream('FULL', {sources: [{name: 'S'}], max_msgs: 1, discard: 'new'})
await app.each([
  'dead-letters setup',
  'kv add K',
  'kv put K key value',
  'consumer add S C --pull --wait 1h --defaults',
  'consumer next S C --term',
  'consumer next S C --nak',
  'consumer next S C --no-ack',
  'consumer add S IDLE --pull --deliver new --defaults',
  'consumer add S PINNED --pull --pinned-groups g --pinned-ttl 1h --defaults',
  'consumer add S FREE --pull --pinned-groups g --defaults',
])
await client.listen('inbox')
await client.publish(
  {subject: '$JS.API.CONSUMER.MSG.NEXT.S.IDLE', reply: 'inbox'},
  {subject: '$JS.API.CONSUMER.MSG.NEXT.S.PINNED', reply: 'inbox', data: '{"batch":1,"group":"g"}'},
)
client.nc.subscribe('echo', {
  callback: (_, message) => void message.respond(message.data, {headers: message.headers}),
})

const CONSUMER = 'consumer --stream S --consumer'
const SERVER = `server --name S1 --server ${as('sys')}`
const SECURE = `server --name S2 --server ${as('sys', secure)} --tlsca '${authority.ca}'`
const PATIENT = (...names: string[]) =>
  names.map((name) => `--${name}-warn 1h --${name}-critical 2h`).join(' ')

/** A check, a value that raises its alert, and one that does not. `*` is `warn` and `critical`. */
const ROWS = [
  [`connection ${PATIENT('rtt', 'req')} --connect-*`, '1us', '1h'],
  [`connection ${PATIENT('connect', 'req')} --rtt-*`, '1us', '1h'],
  [`connection ${PATIENT('connect', 'rtt')} --req-*`, '1us', '1h'],
  ['stream --stream', 'MISSING', 'S'],
  ['stream --stream S --msgs-*', '5', '4'],
  ['stream --stream S --subjects-*', '3', '4'],
  ['stream --stream FULL --min-sources', '2', '1'],
  ['stream --stream TWO --max-sources', '1', '2'],
  ['stream --stream FULL --lag-critical', '2', '5'],
  ['stream --seen-critical 1h --stream', 'TWO', 'FULL'],
  [CONSUMER, 'MISSING', 'C'],
  [`${CONSUMER} C --outstanding-ack-critical`, '1', '2'],
  [`${CONSUMER} IDLE --waiting-critical`, '1', '2'],
  [`${CONSUMER} C --unprocessed-critical`, '3', '4'],
  [`${CONSUMER} C --redelivery-critical`, '1', '2'],
  [`${CONSUMER} C --last-delivery-critical`, '1ms', '1h'],
  [`${CONSUMER} C --last-ack-critical`, '1ms', '1h'],
  [CONSUMER, 'FREE --pinned', 'PINNED --pinned'],
  ['kv --bucket', 'MISSING', 'K'],
  ['kv --bucket K --values-*', '1', '2'],
  ['kv --bucket K --key', 'missing', 'key'],
  ['message --stream S --subject', 's.missing', 's.a'],
  ['message --stream S --age-*', '1ms', '1h'],
  ['message --stream S --content', '^2', '^1'],
  ['message --stream S --age-critical', '1h --body-timestamp', '1h'],
  ['dead-letters --letters-*', '1', '2'],
  ['jetstream --mem-*', '15', '25'],
  ['jetstream --store-*', '15', '25'],
  ['jetstream --streams-*', '30', '31'],
  ['jetstream --consumers-*', '40', '60'],
  ['request --subject', 'nobody', 'echo'],
  ['request --subject echo --payload yes --match-payload', 'no', 'yes'],
  ['request --subject echo --headers A:yes --match-headers', 'A:no', 'A:yes'],
  ['request --subject echo --response-*', '1us', '1h'],
  [`credential --credential '${creds}' --validity-*`, '2d', '1h'],
  [`${SERVER} --cpu-*`, '0.01', '100000'],
  [`${SERVER} --mem-*`, '1MB', '100GB'],
  [`${SERVER} --conn-*`, '2', '100'],
  [`${SERVER} --subs-*`, '2', '100000'],
  [`${SERVER} --uptime-*`, '1h', '1ms'],
  [`${SECURE} --tls-cert-warn`, '1000d', '1h'],
  [`${SECURE} --tls-cert-crit`, '1000d', '1h'],
  ['', `${SERVER} --tls-required`, `${SECURE} --tls-required`],
  ['', `${SECURE} --js-required`, `${SERVER} --js-required --auth-required`],
]
await client.createStream('TWO', {sources: [{name: 'GONE'}, {name: 'LOST'}]})

const cases = ROWS.flatMap(([line = '', alert, fine]) => {
  const lines = new Set([line.replace('*', 'warn'), line.replace('*', 'critical')])
  return [...lines].map((one) => [
    `${one} ${alert}`,
    `${one} ${fine}`,
    one.endsWith('warn') ? 1 : 2,
  ])
})

test.each(cases)('server check %s', async (alert, fine, code) => {
  await expect.poll(() => app(`server check ${alert}`)).toMatchObject({code})
  await expect.poll(() => app(`server check ${fine}`)).toMatchObject({code: 0})
})
