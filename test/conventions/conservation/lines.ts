import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {writeExampleFiles} from '#support/fixtures/examples.ts'
import {type Command, commands, listExamples, typed} from '#support/program/build.ts'
import {withoutRealAddresses} from '#support/servers/nowhere.ts'

// Creates command lines for all commands from their declarations: a new command is covered if its
// arguments and flags have the names that others use, and otherwise by the examples in its help.

/** `ACCOUNT` and `LEADER` stand for the account and the server of the stream ORDERS. */
export type Line = {command: Command; text: string}

/**
 * Commands that install or start servers of their own. The exporter runs the same checks as
 * `server check all`.
 */
const NOT_RUN = /^server (install|run|exec|check exporter)$/

/**
 * Values of arguments and of flags that are always given, by their name, or by their command or
 * topic and name.
 */
const VALUES: {[name: string]: string | undefined} = {
  stream: 'ORDERS',
  consumer: 'DISPATCH',
  subject: 'orders.new',
  subjects: 'orders.new',
  body: 'text',
  payload: 'text',
  value: '1',
  bucket: 'CONFIG',
  key: 'app.theme',
  revision: '3',
  pattern: 'order',
  account: 'ACCOUNT',
  peer: 'LEADER',
  server: 'LEADER',
  until: '1h',
  'stream id': '5',
  'stream add stream': 'NEW',
  'kv add bucket': 'NEW',
  'object add bucket': 'NEW',
  'stream copy source': 'ORDERS',
  'stream copy destination': 'NEW',
  'stream backup target': 'backup',
  'backup stream target': 'backup',
  'consumer copy source': 'DISPATCH',
  'consumer copy destination': 'SECOND',
  'backup directory': 'backups/QUEUE_COPY',
  'backup edit source': 'backups/QUEUE_COPY',
  'backup edit target': 'edited',
  'apply files': 'lower.yaml',
  'diff files': 'lower.yaml',
  'dead-letters id': '1',
  'kv import file': 'config.ndjson',
  'object bucket': 'FILES',
  'object file': 'report.pdf',
  'object name': 'report.pdf',
  'object dir': 'site',
  'bench object put bucket': 'FILES',
  'bench object get bucket': 'FILES',
  'bench run plan': 'orders-plan.yaml',
  'bench consumer': undefined,
  'bench payload': undefined,
  'bench subjects': undefined,
  'bench agent subjects': undefined,
}

/** Flags that every line has, if its command knows them. */
const ALWAYS: {[flag: string]: string} = {
  force: '--force',
  yes: '--yes --recreate --allow-delete ORDERS --allow-delete NEW',
  defaults: '--defaults',
  pull: '--pull',
  msgs: '--msgs 3',
  'idle-timeout': '--idle-timeout 100ms',
  'server-b': '--server-b URL --duration 10ms',
}

/**
 * Flags with which a command may delete something. Each adds a line to the commands that know its
 * flags.
 */
const VARIANTS = [
  '--max-msgs 3',
  '--max-bytes 200',
  '--max-msgs-per-subject 1',
  '--max-age 200ms --dupe-window 100ms',
  '--retention interest',
  '--source JOBS --subjects new',
  '--source ORDERS --subjects new',
  '--mirror JOBS',
  '--filter orders.eu',
  '--filter "orders.>"',
  '--allow-msg-ttl',
  '--ephemeral --inactive-threshold 100ms --wait 50ms',
  '--sequence 8',
  '--keep 2',
  '--history 1',
  '--max-bucket-size 100',
  '--ttl 200ms',
  '--older-than 0s',
  '--purge',
  '--delete',
  '--term',
  '--messages',
  '--to orders.eu',
  '--to jobs.new',
  '--deliver',
]

/** More lines for some commands, which follow their name. */
const EXTRA: {[command: string]: string[]} = {
  apply: ['lower', 'source', 'filter', 'recreate'].map((name) => `-f ${name}.yaml ${ALWAYS.yes}`),
  'bench js consume': ['--stream ORDERS --consumer DISPATCH --msgs 3', '--stream JOBS --msgs 3'],
  'bench js fetch': ['--stream JOBS --msgs 3'],
  'consumer copy': ['ORDERS IDLE DISPATCH'],
  'kv del': ['CONFIG --force'],
  'kv purge': ['CONFIG "app.>" --force', 'CONFIG old --force'],
  'object del': ['FILES --force', 'FILES --markers --force'],
  'stream add': ['NEW --subjects new --defaults'],
  'stream restore': ['backups/QUEUE_COPY'],
  'account restore': ['backups'],
  'backup restore stream': ['backups/QUEUE_COPY'],
  'backup restore account': ['backups'],
  subscribe: ['--stream ORDERS --all --count 4', '--stream ORDERS --durable DISPATCH --count 2'],
}

const FILES = {
  'lower.yaml': 'streams: [{name: ORDERS, max_msgs: 3}]',
  'source.yaml': 'streams: [{name: NEW, sources: [{name: JOBS}]}]',
  'filter.yaml':
    'streams: [{name: ORDERS, consumers: [{name: DISPATCH, filter_subject: orders.eu}]}]',
  'recreate.yaml': 'streams: [{name: ORDERS, storage: memory}]',
  'two.yaml':
    'streams: [{name: ONE, max_bytes: 60000}, {name: TWO, max_bytes: 60000, sources: [{name: ONE}]}]',
  'consumers.yaml': 'streams: [{name: JOBS, consumers: [{name: ONE}, {name: TWO}]}]',
  'protected.yaml': 'streams: [{name: ORDERS, max_msgs: 99, prevent_update: true}]',
  'large/file': 'x'.repeat(200_000),
  'orders-plan.yaml': 'stages: [{name: a, jobs: [{kind: pub, subject: orders.new, msgs: 3}]}]',
}

/** Writes the files that the lines name, except the backups. */
export function writeFiles(home: string, url: string): void {
  writeExampleFiles(home, url)
  mkdirSync(join(home, 'large'))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(home, name), text)
}

function findValue(command: Command, name: string): string | undefined {
  const [topic] = command.id.split(':')
  const key = [`${typed(command)} ${name}`, `${topic} ${name}`, name].find((one) => one in VALUES)
  return key && VALUES[key]
}

/** Undefined if the value of a required argument is not known. */
function createBaseLine(command: Command): string | undefined {
  const words = [typed(command)]
  for (const [name, {required}] of Object.entries(command.args)) {
    const value = findValue(command, name)
    if (value === undefined && required) return undefined
    if (value === undefined) break
    words.push(value)
  }

  for (const {name, required} of Object.values(command.flags)) {
    if (name === 'yes' && command.id !== 'apply') continue
    const isTarget = command.id.startsWith('bench:') && ['stream', 'bucket'].includes(name)
    const value = required || isTarget ? findValue(command, name) : undefined
    if (required && value === undefined) return undefined
    words.push(value === undefined ? (ALWAYS[name] ?? '') : `--${name} ${value}`)
  }
  return words.filter(Boolean).join(' ')
}

function knowsFlags({flags}: Command, variant: string): boolean {
  const used = [...variant.matchAll(/--([\w-]+)( [^-])?/g)]
  return used.every(([, name, value]) => flags[name!]?.type === (value ? 'option' : 'boolean'))
}

function createLines(command: Command): string[] {
  const extra = (EXTRA[typed(command)] ?? []).map((words) => `nats ${typed(command)} ${words}`)
  const base = createBaseLine(command)
  if (base === undefined) {
    return extra.length > 0 ? extra : [withoutRealAddresses(listExamples(command)[0]!)]
  }

  const variants = VARIANTS.filter((variant) => knowsFlags(command, variant))
  return [`nats ${base}`, ...variants.map((variant) => `nats ${base} ${variant}`), ...extra]
}

export const LINES: Line[] = commands
  .filter((command) => !NOT_RUN.test(typed(command)))
  .flatMap((command) => createLines(command).map((text) => ({command, text})))

export const hasDryRun = ({command, text}: Line): boolean =>
  'dry-run' in command.flags && !text.includes('--dry-run')

/** @param words those after `nats` */
export function toLine(words: string): Line {
  const command = commands.findLast((one) => `${words} `.startsWith(`${typed(one)} `))
  return {command: command!, text: `nats ${words}`}
}

/** The impact that the help declares for a line. */
export function findImpact({command: {impact, impactOfFlags = {}}, text}: Line): string {
  const flags = text.split(' ')
  if (flags.includes('--dry-run')) return 'reads'
  return Object.entries(impactOfFlags).find(([flag]) => flags.includes(`--${flag}`))?.[1] ?? impact
}
