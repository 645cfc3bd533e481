import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const {nats} = await startServer()

/** The `nats` of test scripts is a shell script itself, which may set `_` again. */
const PROGRAM = process.env.NATS_PROGRAM ?? `${import.meta.dirname}/../../../bin/nats.js`

/** Runs a line as a job of bash, and sends SIGHUP to the job once it is ready. */
async function hangUp(line: string) {
  const env = {
    PROGRAM,
    LINE: `trap : HUP; ${line}; exit $?`,
    NATS_SERVER_BIN: installedServer('newest'),
  }
  const job = nats.startShell('export OUTER_URL=$NATS_URL; exec bash -c "$LINE"', {env})
  await job.waitFor('stderr', /Listening/)
  job.kill('SIGHUP')
  return job
}

test.each([
  'nohup "$PROGRAM" reply clock noon --count 1',
  'nohup "$PROGRAM" shell <<< "reply clock noon --count 1"',
  'nohup "$PROGRAM" server exec -- "$PROGRAM" reply clock noon --count 1 -s "$OUTER_URL"',
])('%s survives a hangup', async (line) => {
  const job = await hangUp(line)
  expect((await nats('request clock now --raw')).stdout).toBe('noon\n')
  expect((await job.done).code).toBe(0)
})

test('a hangup ends a command without nohup', async () => {
  const job = await hangUp('"$PROGRAM" reply clock noon')
  expect((await job.done).stderr).toContain('Draining')
})
