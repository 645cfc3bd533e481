import {expect, test} from 'vitest'
import {typist} from '#support/run/typing.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
const ALTERNATE_SCREEN = '\u001b[?1049h'

test.each(['--report-subjects', '--graph'])(
  'in a shell, %s draws nothing after it has failed',
  async (flag) => {
    const shell = nats.inTerminal('shell', {timeout: 60_000})
    const type = typist(shell)
    await type('', /> $/)
    await type(`sub --stream MISSING ${flag}\r`, /error[\s\S]*> $/)
    const failedAt = shell.stdout().length

    // This takes longer than the time between two pictures.
    await type('sub silent --wait 1500ms\r', /Subscribing[\s\S]*> $/)
    await type('exit\r', /./)
    expect((await shell.done).stdout.slice(failedAt)).not.toContain(ALTERNATE_SCREEN)
  },
)
