import {expect, test} from 'vitest'
import {typed} from '../support/program/build.ts'
import {findImpact, LINES} from './lines.ts'
import {checkConservation, type Run, usesStreams} from './run.ts'

const names = (runs: Run[]) => [...new Set(runs.map(({line}) => typed(line.command)))].sort()

const isUsageError = ({result, requests}: Run) =>
  result.code === 2 &&
  requests.length === 0 &&
  !/needs a terminal|at a terminal/.test(result.stderr)

test('no command deletes a message without saying so, and reading commands change nothing', async () => {
  const runs = await checkConservation({
    lines: LINES,
    sample: 6,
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
  // cluster.test.ts has these.
  expect(deleting.filter((name) => !deleted.includes(name))).toEqual([
    'server cluster peer-remove',
    'stream cluster peer-remove',
  ])
})
