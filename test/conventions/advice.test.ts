import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {CHECKS} from '../../src/lib/topics/diagnosis/doctor.ts'
import {findFirstCommand, leadsWithDeletion} from '../support/program/advice.ts'
import {commands, ROOT} from '../support/program/build.ts'

// People run the first command that a message names, also in the middle of an incident. The
// findings of `lint` are put together at run time, and checked in its own tests.

const STRINGS = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|\$\{[^}]*\}|[^`\\])*`/g
const COMMENTS = /^\s*(\/\/|\/?\*).*$/gm
/** Help is no advice. */
const HELP = /static override (description|examples) =[\s\S]*?(?=\n {2}static )/g

/** Here the user has asked to delete, or nothing else can be done. */
const ASKED: {[file: string]: string} = {
  'lib/topics/apply/plan/prune.ts': '--prune was given',
  'lib/core/connection/context-store/context.ts':
    'no command can show a context that cannot be read',
  'commands/server/cluster/rescue.ts': 'a rescue only serves to remove servers',
  'lib/topics/bench/old-form.ts': 'it translates a command line that consumes',
  'lib/core/jetstream/consume/push.ts': 'the user is consuming, and asked for these messages',
}
/** The descriptions of temporary streams name the command that made them. */
const DESCRIPTION = /^(Messages that nats|temporary: )/

const deleting = commands
  .filter(({impact}) => impact === 'deletes')
  .map(({id}) => `commands/${id.replaceAll(':', '/')}.ts`)

function listMessages(file: string): string[] {
  const code = readFileSync(join(ROOT, 'src', file), 'utf8')
  const strings = code.replace(COMMENTS, '').replace(HELP, '').match(STRINGS) ?? []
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
