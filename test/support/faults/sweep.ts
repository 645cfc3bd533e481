import {describe, test} from 'vitest'
import {generator} from '../random/random.ts'
import {RUNS_ALL} from '../random/seeds.ts'
import {connectTo} from '../servers/client.ts'
import {startServer} from '../servers/server.ts'
import type {ServerVersion} from '../servers/versions.ts'
import {
  beginsPair,
  type Fault,
  formatFault,
  listFaults,
  listSecondFaults,
  parseFault,
} from './faults.ts'
import {Trial} from './trial.ts'

/** The faults of one run, to repeat it. */
const {FAULTS} = process.env
const DAY_MS = 86_400_000

/** The sample of each scenario and server: single faults, first ones of pairs, and second ones. */
const SAMPLE = {singles: 40, firsts: 6, seconds: 10}
/** The number of steps after a fault that count as its recovery. */
const RECOVERY_STEPS = 14
/** A scenario ends after this many wrong runs. */
const MAX_FAILURES = 3

export type Scenario = {
  name: string
  /** Prepares the stream, calls `trial.run`, and checks the outcome. */
  play(trial: Trial): Promise<void>
  /** Whether creating the stream again is one of the faults. */
  canRecreate?: boolean
  /** It repeats the same requests many times, so even the full sweep tries only a sample of pairs. */
  isRepetitive?: boolean
  /** Whether it needs a feature of the newest server. */
  isNew?: boolean
}

/**
 * Defines a test for each scenario and server. It counts the steps of a run without faults, and
 * repeats the run with a fault at each step, and with a second one in the recovery from the first.
 */
export async function sweep(scenarios: Scenario[]): Promise<void> {
  for (const version of ['2.10', 'newest'] satisfies ServerVersion[]) {
    const server = await startServer({jetstream: true, version})
    const client = await connectTo(server.url, {pingInterval: DAY_MS, noAsyncTraces: true})

    describe(`server ${version}`, () => {
      for (const scenario of scenarios.filter(({isNew}) => !isNew || version === 'newest')) {
        const title = `server ${version} ${scenario.name}`
        const createTrial = (faults: Fault[]) => new Trial(server.port, client, faults)
        const run = () => new Sweep(title, scenario, createTrial).run()
        test(scenario.name, run, RUNS_ALL ? DAY_MS : undefined)
      }
    })
  }
}

class Sweep {
  private readonly title: string
  private readonly scenario: Scenario
  private readonly createTrial: (faults: Fault[]) => Trial
  private readonly random: ReturnType<typeof generator>
  private readonly failures: string[] = []
  private runs = 0
  private errors = 0
  private misses = 0

  constructor(title: string, scenario: Scenario, createTrial: (faults: Fault[]) => Trial) {
    this.title = title
    this.scenario = scenario
    this.createTrial = createTrial
    this.random = generator(Buffer.from(title).reduce((sum, byte) => sum + byte))
  }

  async run(): Promise<void> {
    if (FAULTS) await this.repeat(FAULTS.split(',').map(parseFault))
    else await this.playAll()

    if (RUNS_ALL) console.log(this.summarize())
    if (this.failures.length > 0) throw new Error(this.failures.join('\n\n'))
  }

  private summarize(): string {
    const {title, runs, errors, misses} = this
    return `${title}: ${runs} runs, ${errors} ended with an error, ${misses} missed a fault`
  }

  /** A run without the faults that were asked for says nothing about them. */
  private async repeat(faults: Fault[]): Promise<void> {
    const trial = await this.play(faults)
    if (trial.missed.length === 0) return

    const missed = trial.missed.map(formatFault).join(', ')
    this.failures.push(this.describeFailure(trial, new Error(`${missed} never happened`)))
  }

  private async playAll(): Promise<void> {
    const clean = await this.play([])
    const faults = clean.proxy.steps.flatMap(listFaults)
    const singles = RUNS_ALL ? Infinity : SAMPLE.singles
    for (const fault of this.choose(faults, singles)) await this.play([fault])

    const firsts = RUNS_ALL && !this.scenario.isRepetitive ? Infinity : SAMPLE.firsts
    for (const first of this.choose(faults.filter(beginsPair), firsts)) {
      const {steps, happened} = (await this.play([first])).proxy
      const index = happened.get(first) ?? steps.length
      const seconds = steps.slice(index, index + RECOVERY_STEPS + 1).flatMap(listSecondFaults)
      const isLater = ({side, number, when}: Fault) =>
        side !== first.side || number !== first.number || when === 'after'
      for (const second of this.choose(
        seconds.filter(isLater),
        RUNS_ALL ? Infinity : SAMPLE.seconds,
      )) {
        await this.play([first, second])
      }
    }
  }

  private *choose(all: Fault[], count: number): Generator<Fault> {
    const faults = all.filter(({kind}) => kind !== 'recreate' || this.scenario.canRecreate)
    for (let i = 0; faults.length > 0 && i < count; i++) {
      if (this.failures.length >= MAX_FAILURES) return
      yield* faults.splice(count === Infinity ? 0 : this.random.below(faults.length), 1)
    }
  }

  private async play(faults: Fault[]): Promise<Trial> {
    const trial = this.createTrial(faults)
    try {
      await this.scenario.play(trial)
    } catch (error) {
      if (!trial.proxy) throw error
      this.failures.push(this.describeFailure(trial, error as Error))
    }

    this.runs++
    if (trial.error) this.errors++
    if (trial.missed.length > 0) this.misses++
    await trial.stream.remove()
    return trial
  }

  private describeFailure({faults, proxy}: Trial, {message}: Error): string {
    const variable = `FAULTS=${faults.map(formatFault).join(',')}`
    return [
      message,
      `Repeat with: ${variable} npm run test:all -- test/faults -t '${this.title}$'`,
      ...proxy.log.slice(0, 100),
    ].join('\n')
  }
}
