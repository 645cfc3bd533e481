import type {Nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {LINT_CHECKS} from '#topics/diagnosis/lint/catalog.ts'
import type {StreamRecord} from './record.ts'

/** A warning or critical finding about state. Commands that print text do not name the check. */
export type Alarm = {
  command: string
  stream: string
  consumer?: string
  check?: string
  evidence: string
}

type Finding = {check: string; object: string; evidence: string}

/** The other checks are advice about configurations. */
const ALARMS = [
  ...Object.entries(LINT_CHECKS)
    .filter(([, check]) => check.isAboutState)
    .map(([name]) => name),
  'interest',
]
const STREAM = /\b(KV_)?[HO]\d+\b/
const CONSUMER = /\bC\d+\b/

const toAlarms = (command: string, findings: Finding[]): Alarm[] =>
  findings
    .filter(({check}) => ALARMS.includes(check))
    .map(({check, object, evidence}) => ({command, ...readNames(object), check, evidence}))

const readNames = (text: string) => ({
  stream: STREAM.exec(text)?.[0] ?? '',
  consumer: CONSUMER.exec(text)?.[0],
})

export async function runLint(app: Nats): Promise<Alarm[]> {
  return toAlarms('lint', (await app.json('lint --fail-on never')).findings)
}

export async function runDoctor(system: Nats): Promise<Alarm[]> {
  const {findings} = JSON.parse((await system('server doctor --json')).stdout)
  return toAlarms('doctor', findings)
}

export async function listUnhealthy(app: Nats): Promise<Alarm[]> {
  const {stdout} = await app('consumer ls --all-streams --all --unhealthy --json')
  const consumers: {stream_name: string; name: string; problems: Finding[]}[] = JSON.parse(stdout)
  return consumers.flatMap(({stream_name, name, problems}) =>
    toAlarms(
      'unhealthy',
      problems.map((problem) => ({...problem, object: `${stream_name} ${name}`})),
    ),
  )
}

/** Runs the commands that look at one stream or consumer. */
export async function inspect(app: Nats, {name, consumers}: StreamRecord): Promise<Alarm[]> {
  const alarms: Alarm[] = []
  const run = async (command: string, consumer?: string) => {
    const {stdout, stderr, code} = await app(command)
    if (code === 0 && !stderr.includes('WARNING')) return
    alarms.push({command, stream: name, consumer, evidence: stderr || stdout})
  }

  await run(`stream info ${name}`)
  await run(`server check stream --stream ${name}`)
  for (const consumer of consumers.keys()) {
    await run(`consumer info ${name} ${consumer}`, consumer)
    await run(`server check consumer --stream ${name} --consumer ${consumer}`, consumer)
  }
  return alarms
}

/** Reads the list of streams, on a screen that has room for all of them. */
export async function browse(app: Nats, records: StreamRecord[]): Promise<Alarm[]> {
  const size = {cols: 240, rows: 2 * records.length + 20}
  const viewer = new Viewer(app.inTerminal('browse', size), size)
  const streams = records.filter(({history}) => history.kind !== 'bucket')
  // A large screen arrives in parts. A line is complete when the next one has begun.
  const lines = streams.map(({name}) => `(?=[^]* ${name} .*\\n\\s*\\S)`)
  const screen = await viewer.sees(new RegExp(`^${lines.join('')}`))
  viewer.press('q')
  await viewer.running.done

  return screen
    .split('\n')
    .filter((line) => / !!? /.test(line) && STREAM.test(line))
    .map((line) => ({command: 'browse', ...readNames(line), evidence: line.replace(/ +/g, ' ')}))
}
