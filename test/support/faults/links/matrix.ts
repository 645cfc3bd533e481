import {describe, test} from 'vitest'
import {RUNS_ALL} from '../../random/seeds.ts'
import {connectTo} from '../../servers/client.ts'
import {startServer} from '../../servers/server.ts'
import type {ServerVersion} from '../../servers/versions.ts'
import {ALL_CASES, type Case, type Direction, describeCase, SAMPLE} from './cases.ts'
import {LinkTrial} from './trial.ts'

const VERSIONS: ServerVersion[] = ['2.10', 'newest']
const DAY_MS = 86_400_000
/** The number of operations that a failure shows. */
const SHOWN = 60

export type LinkScenario = {
  name: string
  /** In which the load travels. */
  direction: Direction
  /** Prepares the stream, calls `trial.run`, and checks the outcome. */
  play(trial: LinkTrial): Promise<void>
  /** Whether a case makes sense for it. By default all do. */
  fits?(given: Case): boolean
  /** Whether it needs a feature of the newest server. */
  isNew?: boolean
}

/** Defines a test for each server, scenario, link and load. */
export async function overLinks(scenarios: LinkScenario[]): Promise<void> {
  for (const version of VERSIONS) {
    const server = await startServer({jetstream: true, version})
    const client = await connectTo(server.url, {pingInterval: DAY_MS, noAsyncTraces: true})

    describe(`server ${version}`, () => {
      for (const {name, direction, play, fits = () => true, isNew} of scenarios) {
        if (isNew && version !== 'newest') continue

        for (const given of (RUNS_ALL ? ALL_CASES : SAMPLE).filter(fits)) {
          const title = `${name}: ${describeCase(given)}`
          test(title, async () => {
            const trial = new LinkTrial(server.port, client, given, direction)
            try {
              await play(trial)
            } catch (error) {
              if (!trial.proxy) throw error
              throw new Error(describeFailure(`server ${version} ${title}`, trial, error as Error))
            } finally {
              await trial.stream.remove()
            }
          })
        }
      }
    })
  }
}

/** Shows the warnings, and the operations before the first one or before the end. */
function describeFailure(title: string, {proxy, warnings, isCut}: LinkTrial, error: Error): string {
  const time = (ms: number) => `${ms.toFixed().padStart(7)} ms`
  const until = (isCut ? undefined : warnings[0]?.ms) ?? Infinity
  const passages = proxy.passages.filter(({arrived}) => arrived <= until).slice(-SHOWN)
  return [
    error.message,
    `Repeat with: RUNS=all npm run test:all -- test/faults/links -t '${title}$'`,
    ...warnings.slice(0, 10).map(({text, ms}) => `${time(ms)}  warning: ${text}`),
    ...passages.map(
      ({side, line, sent, arrived}) =>
        `${time(sent)} to ${time(arrived)}  ${side}: ${line.slice(0, 120)}`,
    ),
  ].join('\n')
}
