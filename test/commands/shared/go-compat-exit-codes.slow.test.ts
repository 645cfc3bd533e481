import {beforeAll, expect, test, vi} from 'vitest'
import {chooseExitCode} from '#core/base/compat.ts'
import {commandClasses} from '#support/program/classes.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const GO = {env: {NATS_COMPAT: 'go'}}
const CHECK = 'nats server check stream --stream S'

beforeAll(async () => {
  await nats.each([
    'stream add S --subjects s.* --defaults',
    'pub s.1 a -J',
    'kv add B',
    'kv put B k v',
  ])
})

test.each<[string, number, number]>([
  // Failures and wrong command lines
  ['nats stream info NOPE', 3, 1],
  ['nats kv create B k v', 8, 1],
  ['nats nonsense', 2, 1],
  ['nats stream nonsense', 2, 1],
  ['nats stream ls --nonsense', 2, 1],
  ['nats stream', 2, 1],
  ['nats server list', 4, 1],
  // Dry runs
  ['nats stream edit S --max-msgs 5 --dry-run', 10, 1],
  ['nats stream rm S --dry-run', 10, 1],
  // Missing replies
  ['nats request nobody x', 7, 0],
  ['nats request nobody x --count 2', 9, 0],
  ['nats request silent x --timeout 1s', 6, 0],
  ['nats request echo x --replies 2 --reply-timeout 50ms', 9, 0],
  ['nats request echo x --translate false', 1, 1],
  // Findings
  ['nats trace nobody', 7, 0],
  ['nats service ping', 3, 0],
  ['nats service list', 3, 1],
  ['echo {} | nats schema validate stream_configuration -', 1, 0],
  ['echo { | nats schema validate stream_configuration -', 1, 1],
  ['nats server mappings a.b c.d x', 1, 0],
  // Nothing is stored or deleted
  ['nats pub nobody x --jetstream', 7, 1],
  ['nats kv put NOPE k v', 3, 1],
  ['nats stream rm NOPE --force', 3, 1],
  // Protections
  ['nats stream purge S --subject "" --force', 2, 1],
  ['nats kv del B "" --force', 2, 1],
  ['nats stream rm S', 2, 1],
  ['NATS_READ_ONLY=1 nats stream rm S --force', 4, 1],
  // Checks
  [`${CHECK} --msgs-critical 5`, 2, 2],
  [`${CHECK} --msgs-warn 5`, 1, 1],
  [`${CHECK} --nonsense`, 3, 1],
  [`${CHECK} --subjects-warn 5`, 0, 1],
  [`${CHECK} --subjects-critical 1`, 2, 2],
  [`${CHECK} --subjects-warn 5 --subjects-critical 9`, 0, 0],
  ['nats server check kv --bucket B --values-warn 5', 0, 1],
  ['nats server check jetstream --mem-warn 95 --mem-critical 90', 3, 2],
  // The shell
  ['echo "stream info NOPE" | nats shell', 3, 1],
  ['echo "use" | nats shell', 2, 1],
  ['echo "request nobody x" | nats shell', 7, 0],
  [`echo "${CHECK} --msgs-critical 5" | nats shell`, 2, 2],
  ['echo "exit 7" | nats shell', 7, 7],
  ['echo "!exit 7" | nats shell', 7, 7],
  // Other programs
  [
    `cd; printf '#!/bin/sh\\nexit 7' > nats-seven; chmod +x nats-seven; PATH=$PWD:$PATH nats seven`,
    7,
    7,
  ],
])('%s exits with %i, and with %i like the Go client', async (script, own, go) => {
  const {nc} = await connectTo(server.url)
  nc.subscribe('silent', {callback() {}})
  nc.subscribe('echo', {callback: (_, msg) => void msg.respond(msg.data)})

  const results = await Promise.all([nats.shell(script), nats.shell(script, GO)])
  expect(results.map(({code}) => code)).toEqual([own, go])
})

test.each([
  ['subscribe x', 'SIGINT', 130],
  ['subscribe x', 'SIGTERM', 143],
  ['reply x y', 'SIGINT', 0],
] as const)('%s ends after %s with %i', async (words, signal, code) => {
  const running = nats.start(words, GO)
  await running.waitFor('stderr', /Subscribing|Listening/)
  running.kill(signal)
  expect((await running.done).code).toBe(code)
})

test.each([
  ['server:list', 9, 0],
  ['server:ping', 9, 0],
  ['server:report:jetstream', 9, 0],
  ['server:request:variables', 9, 0],
  ['server:stream-check', 10, 0],
  ['server:consumer-check', 9, 0],
  ['server:report:downgrade', 10, 0],
  ['audit:analyze', 10, 0],
  ['rtt', 5, 1],
  ['request', 5, 1],
  ['server:request:profile', 9, 1],
  ['server:request:kick', 3, 1],
  ['server:account:purge', 6, 1],
  ['account:backup', 9, 1],
  ['publish', 9, 1],
  ['server:doctor', 2, 2],
])('%s maps %i to %i', (command, exitCode, expected) => {
  vi.stubEnv('NATS_COMPAT', 'go')
  const {goClient} = new Map(commandClasses).get(command.replaceAll(':', ' '))!
  const code = chooseExitCode({goClient, exitCode})
  vi.unstubAllEnvs()
  expect(code).toBe(expected)
})
