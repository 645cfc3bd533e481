import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {findFirstCommand, leadsWithDeletion} from '#support/program/advice.ts'
import {commands, ROOT} from '#support/program/build.ts'
import {findFaultyHints, findUnknownCommands} from '#support/program/suggested.ts'
import {CHECKS} from '#topics/diagnosis/doctor/doctor.ts'

// People run the first command that a message names, also in the middle of an incident. The
// findings of `lint` are put together at run time, and checked in its own tests.

const STRINGS = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|\$\{[^}]*\}|[^`\\])*`/g
const COMMENTS = /^\s*(\/\/|\/?\*).*$/gm
const SHELL_LINE = /\$\{shellLine`([^`]*)`\}/g
/** Help is no advice. */
const HELP = /static override (description|examples) =[\s\S]*?(?=\n {2}static )/g

/** Here the user has asked to delete, or nothing else can be done. */
const ASKED: {[file: string]: string} = {
  'lib/topics/apply/plan/prune.ts': '--prune was given',
  'lib/core/connection/context-store/context.ts':
    'no command can show a context that cannot be read',
  'commands/server/cluster/rescue.ts': 'a rescue only serves to remove servers',
  'lib/topics/apply/follow.ts': 'the user has edited the files, and apply asks before it deletes',
  'lib/topics/backup/plan/existing.ts':
    'the leftover of a restore must go, after its messages are saved',
  'lib/topics/kv/marker-room.ts': 'the user is deleting these keys',
  'lib/topics/bench/commands/old-form.ts': 'it translates a command line that consumes',
  'lib/core/jetstream/consume/push.ts': 'the user is consuming, and asked for these messages',
}
/** The descriptions of temporary streams name the command that made them. */
const DESCRIPTION = /^(Messages that nats|temporary: )/

const deleting = commands
  .filter(({impact}) => impact === 'deletes')
  .map(({id}) => `commands/${id.replaceAll(':', '/')}.ts`)

function listMessages(file: string): string[] {
  const code = readFileSync(join(ROOT, 'src', file), 'utf8')
  const strings =
    code.replace(COMMENTS, '').replace(HELP, '').replace(SHELL_LINE, '$1').match(STRINGS) ?? []
  return strings.map((text) => text.slice(1, -1)).filter((text) => !DESCRIPTION.test(text))
}

test.each([
  ['you can still delete it: nats stream rm ORDERS', true],
  ['start one: `nats consumer next ORDERS NEW`', true],
  ['nats subscribe --stream ORDERS --durable NEW', true],
  ['nats --context dev kv del CONFIG && nats kv ls', true],
  ['nats stream edit ORDERS --max-bytes 1GiB --force', true],
  ['nats stream edit ORDERS --max-bytes 1GiB', false],
  ['nats stream purge ORDERS --dry-run', false],
  ['check `nats stream info ORDERS`, then: nats stream rm ORDERS', false],
])('whether "%s" leads with a deletion: %s', (text, wanted) => {
  expect(leadsWithDeletion(text)).toBe(wanted)
})

test('no message leads with a command that deletes, unless the user asked to delete', () => {
  const files = readdirSync(join(ROOT, 'src'), {recursive: true, encoding: 'utf8'})
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => /^(lib|commands)\/.*\.ts$/.test(file))
    .filter((file) => !deleting.includes(file) && !(file in ASKED))
  const advice = files.flatMap((file) =>
    listMessages(file).flatMap((text) => (findFirstCommand(text) ? [{file, text}] : [])),
  )

  expect(advice.length).toBeGreaterThan(100)
  expect(advice.filter(({text}) => leadsWithDeletion(text))).toEqual([])
})

test('each check of doctor ends in a command that does not delete', () => {
  const unsafe = Object.values(CHECKS).filter(
    ({more}) => !findFirstCommand(more) || leadsWithDeletion(more),
  )
  expect(unsafe).toEqual([])
})

test.each([
  ['run: nats bench js pub SUBJECT', 1],
  ['`nats stream list-all` lists them', 1],
  ['allow them: nats stream edit A --allow-nothing', 1],
  ['see `nats help nothing`', 1],
  ['add --defaults', 1],
  ['add --names, or --context dev', 0],
  ['`nats stream report` has --watch', 0],
  ["nats --js-domain hub stream purge 'A --x' --subject 'a.>' --force, then nats help flags", 0],
  ['update nats to export them', 0],
])('whether the hint "%s" of stream ls has faults: %i', (hint, count) => {
  const faults = findFaultyHints(`nats: hint: ${hint}`, ['stream', 'ls'])
  expect(Math.min(faults.length, 1), faults.join()).toBe(count)
})

// Each run in a test has its hints checked. This covers the texts that no test provokes.
test('the commands that the source suggests exist, with their flags', () => {
  const faults = readdirSync(join(ROOT, 'src'), {recursive: true, encoding: 'utf8'})
    // That file has the descriptions of streams.
    .filter((file) => file.endsWith('.ts') && !file.endsWith('own-stream.ts'))
    .flatMap((file) => {
      const code = readFileSync(join(ROOT, 'src', file), 'utf8')
        .replace(COMMENTS, '')
        .replace(/(?<=[a-z])\$\{[^{}`]*\}/g, '')
        .replace(/\$\{[^{}`]*\}/g, '$')
        .replace(/\\[`n]/g, '`')
      return findUnknownCommands(code).map((line) => `${file}: ${line}`)
    })
  expect(faults).toEqual([])
})
