import {expect, test, vi} from 'vitest'
import {follow} from '#support/run/follow.ts'
import {Viewer} from '#support/run/screen.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {type System, type SystemOptions, startSystem} from '#support/servers/system.ts'
import type {LintReport} from '#topics/diagnosis/lint/lint-report.ts'

/** The servers of a scenario, and a client of the account APP. */
export type Setup = System & {client: Client}

/** `doctor` runs as a user of the system account, the others as one of APP. */
const COMMANDS = ['doctor', 'lint', 'unhealthy', 'browse'] as const
type Command = (typeof COMMANDS)[number]

/**
 * The patterns that the output of each command must match: stdout and stderr, or the screen. A
 * command without patterns must report no problem.
 */
export type Reports = Record<Command, RegExp[]>

export const SILENT: Reports = {doctor: [], lint: [], unhealthy: [], browse: []}

export type Scenario = {
  name: string
  /** The default is a cluster of three. */
  system?: SystemOptions
  /** Creates at least one stream, and causes the situation. */
  begin(setup: Setup): Promise<void>
  reports: Reports
  /** Further assertions while the situation lasts. */
  verify?(setup: Setup): Promise<void>
  /** The way out that `lint` must name: a command, which is then run, or what `end` does. */
  way?: RegExp
  /** Does what is left to a person. After that and the way, all commands must be silent. */
  end?(setup: Setup): Promise<void>
}

/** Advice about the configuration, which no situation changes. */
const SKIP_ADVICE = '--skip limits --skip replicas --skip max-deliver --skip no-dead-letters'
const SCREEN = {cols: 220, rows: 24}

const NO_PROBLEM: Record<Command, RegExp> = {
  doctor: /^All is well/m,
  lint: /^All is well/m,
  unhealthy: /^No Consumers with a problem\n$/,
  browse: /^(?![\s\S]*(CRITICAL|WARNING| !!? ))[\s\S]*Streams {2}\d[\s\S]*❯ /,
}

/** Makes a test of each scenario, with servers of its own. */
export function testScenarios(scenarios: Scenario[]): void {
  for (const scenario of scenarios) {
    test(scenario.name, async () => {
      const system = await startSystem(scenario.system)
      const setup = {...system, client: await connectTo(system.appUrl)}

      await scenario.begin(setup)
      const viewer = new Viewer(
        setup.app.inTerminal('browse --interval 500ms', {...SCREEN, timeout: 280_000}),
        SCREEN,
      )
      await expectReports(setup, viewer, scenario.reports)
      await scenario.verify?.(setup)
      if (!scenario.way && !scenario.end) return

      if (scenario.way) await followWay(setup, scenario.way)
      await scenario.end?.(setup)
      await expectReports(setup, viewer, SILENT)
    })
  }
}

/** Waits until `lint` names this way, and runs its command if it has one. */
async function followWay({app}: Setup, pattern: RegExp): Promise<void> {
  const find = async () => {
    const {findings}: LintReport = JSON.parse((await app(`lint --json ${SKIP_ADVICE}`)).stdout)
    const named = findings
      .flatMap(({command, ways}) => ways?.map((way) => way.command ?? way.text) ?? command ?? [])
      .filter((text) => pattern.test(text))
    expect(named, JSON.stringify(findings)).not.toEqual([])
    return named[0]!
  }

  const way = await vi.waitFor(find, {timeout: 60_000, interval: 200})
  if (way.startsWith('nats ')) await follow(app, way)
}

/** Waits until each command reports what it should. */
async function expectReports(setup: Setup, viewer: Viewer, reports: Reports): Promise<void> {
  const lines = {
    doctor: () => setup.nats('server doctor --timeout 2s'),
    lint: () => setup.app(`lint --timeout 5s ${SKIP_ADVICE}`),
    unhealthy: () => setup.app('consumer ls --all-streams --unhealthy --timeout 5s'),
  }

  for (const command of COMMANDS) {
    const patterns = reports[command].length > 0 ? reports[command] : [NO_PROBLEM[command]]
    if (command === 'browse') {
      for (const pattern of patterns) await viewer.sees(pattern)
      continue
    }

    const check = async () => {
      const {stdout, stderr} = await lines[command]()
      for (const pattern of patterns) expect(stdout + stderr, command).toMatch(pattern)
    }
    await vi.waitFor(check, {timeout: 60_000, interval: 200})
  }
}
