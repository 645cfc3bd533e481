import {afterEach, beforeAll, beforeEach, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {leadsWithDeletion} from '#support/program/advice.ts'
import {follow} from '#support/run/follow.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'
import {CHECKS, type Diagnosis} from '#topics/diagnosis/doctor/doctor.ts'
import {LINT_CHECKS} from '#topics/diagnosis/lint/catalog.ts'
import {CHECK_NAMES, type LintReport} from '#topics/diagnosis/lint/lint-report.ts'
import {CASES, type Case, type Lab} from './advice-cases.ts'

// Each way that a finding names is followed on a real server, and must end the finding.

type Finding = LintReport['findings'][number]

/** Rules whose ways are outside of `nats`, and need a failure of servers or an operator. */
const OUTSIDE = ['stuck-moves', 'account', 'monitoring']

test('each rule has advice that a test follows, or says what to do outside', () => {
  // test/commands/lint/lint.slow.test.ts follows the rules about configurations.
  const isConfiguration = (name: string) =>
    name === 'no-dead-letters' ||
    (name in LINT_CHECKS && !LINT_CHECKS[name as keyof typeof LINT_CHECKS].isAboutState)
  const hasAction = (name: string) =>
    name in LINT_CHECKS && LINT_CHECKS[name as keyof typeof LINT_CHECKS].generalAdvice
  const rest = CHECK_NAMES.filter(
    (name) => !isConfiguration(name) && !hasAction(name) && !CASES.some(({rule}) => rule === name),
  )
  expect(rest).toEqual(OUTSIDE)
})

/** A finding without ways has one: its command. */
const listWays = ({command, ways}: Pick<Finding, 'command' | 'ways'>) =>
  ways ?? [{text: '', command}]

/** Times and sequences differ between two runs. */
const describeWays = (finding: Pick<Finding, 'command' | 'ways'>) =>
  listWays(finding).map(({text, command = ''}) => [
    text,
    command.replace(/ # .*/, '').replace(/--sequence \d+/, ''),
  ])

describe.each(['newest', '2.10', '2.9'] as const)('server %s', (version) => {
  const generation = version === 'newest' ? 'new' : 'old'
  let lab: Lab

  beforeAll(async () => {
    const store = temporaryFolder()
    const config = `jetstream {store_dir: ${JSON.stringify(store)}}\n${ACCOUNTS}`
    const server = await startServer({version, config})
    const url = server.url.replace('://', '://app:p@')
    const app = server.nats.on(() => url)
    lab = {server, generation, store, url, client: await connectTo(url), app}
  })

  beforeEach(async () => {
    lab.client = await connectTo(lab.url)
  })

  afterEach(async () => {
    const {api} = await connectTo(lab.url)
    for (const name of (await api('STREAM.NAMES')).streams ?? []) await api(`STREAM.DELETE.${name}`)
  })

  async function lint({rule}: Case): Promise<Finding[]> {
    return (await lab.app.json(`lint --check ${rule} --fail-on never`)).findings
  }

  async function doctor({rule}: Case): Promise<Diagnosis['findings']> {
    const system = lab.server.nats.on(() => lab.url.replace('://app', '://sys'))
    return JSON.parse((await system(`server doctor --check ${rule} --json`)).stdout).findings
  }

  async function waitFor<T>(find: () => Promise<T[]>): Promise<T> {
    let found: T[] = []
    await until(async () => {
      found = await find()
      return found.length > 0
    })
    expect(found).toHaveLength(1)
    return found[0]!
  }

  for (const one of CASES.filter(({isOnlyNew}) => !isOnlyNew || generation === 'new')) {
    const steps = one.ways.filter(({on = generation}) => on === generation)

    for (const [i, step] of steps.entries()) {
      test(`${one.rule}: ${one.name}: way ${i + 1}`, async () => {
        await one.begin(lab)
        const finding = await waitFor(() => lint(one))
        const ways = listWays(finding)
        expect(ways.map(({text, command}) => command ?? text)).toEqual(
          steps.map(({says}) => expect.stringMatching(says)),
        )

        const asksDoctor = i === 0 && one.rule in CHECKS && !one.isOnlyLint
        if (asksDoctor) {
          expect(describeWays(await waitFor(() => doctor(one)))).toEqual(describeWays(finding))
        }

        expect(leadsWithDeletion(finding.command!)).toBe(false)
        if (finding.ways && i === 0) await follow(lab.app, finding.command!)
        const {command} = ways[i]!
        if (command) await follow(lab.app, command)
        await step.act?.(lab)

        await expect.poll(() => lint(one)).toEqual([])
        if (asksDoctor) await expect.poll(() => doctor(one)).toEqual([])
        await step.verify?.(lab)
      })
    }
  }
})
