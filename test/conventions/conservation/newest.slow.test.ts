import {expect, test} from 'vitest'
import {commands, typed} from '#support/program/build.ts'
import {findImpact, LINES} from './lines.ts'
import {LOCAL_LINES, RESUMING} from './obstacles.ts'
import {isAccepted} from './preview.ts'
import {checkConservation, type Run, usesStreams} from './run.ts'

const names = (runs: Run[]) => [...new Set(runs.map(({line}) => typed(line.command)))].sort()

/** A single server only refuses these. The files in test/ have the dry runs before real ones. */
const NEED_OTHER_SERVERS = {
  'auth account push': 'commands/auth/push.test.ts',
  'consumer cluster evacuate': 'conventions/conservation/cluster.slow.test.ts',
  'server cluster evacuate': 'commands/server/evacuate.long.test.ts',
  'server cluster peer-remove': 'conventions/conservation/cluster.slow.test.ts',
  'server cluster rescue': 'commands/server/evacuate.long.test.ts',
  'stream cluster cancel-move': 'commands/server/evacuate.long.test.ts',
  'stream cluster evacuate': 'conventions/conservation/cluster.slow.test.ts',
  'stream cluster peer-remove': 'conventions/conservation/cluster.slow.test.ts',
}

const isUsageError = ({result, requests}: Run) =>
  result.code === 2 && requests.length === 0 && !/needs a terminal/.test(result.stderr)

test('no command deletes a message without saying so, and reading commands change nothing', async () => {
  const runs = await checkConservation({
    lines: LINES,
    sample: 6,
    more: RESUMING,
    pairs: [
      [
        'an interest stream with unwanted messages',
        /^nats (consumer (edit|reset|rm)|bench js fetch)/,
      ],
    ],
  })

  // The lines must be good enough to show a fault: add values or flags to lines.ts if a command is
  // listed here.
  const accepted = names(runs.filter((run) => !isUsageError(run)))
  const aboutStreams = names(runs.filter(({line}) => usesStreams(line)))
  expect.soft(aboutStreams.filter((name) => !accepted.includes(name))).toEqual([])
  const deleting = names(
    runs.filter(({line, requests}) => findImpact(line) === 'deletes' && requests.length > 0),
  )
  const deleted = names(runs.filter(({lost}) => lost > 0))
  // cluster.slow.test.ts has these.
  expect(deleting.filter((name) => !deleted.includes(name))).toEqual([
    'server cluster peer-remove',
    'stream cluster peer-remove',
  ])

  // Each command with --dry-run needs a line whose dry run is accepted, and is then compared with the
  // real run: add one to lines.ts or obstacles.ts.
  const compared = names(runs.filter(({preview}) => preview && isAccepted(preview.text)))
  const uncompared = commands
    .filter(({flags}) => 'dry-run' in flags)
    .map((command) => typed(command))
    .filter((name) => !compared.includes(name))
    .filter((name) => !LOCAL_LINES.some(([line, code]) => line.startsWith(name) && code === 0))
  expect(uncompared).toEqual(Object.keys(NEED_OTHER_SERVERS))
})
