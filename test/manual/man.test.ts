import {execFile} from 'node:child_process'
import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {expect, test} from 'vitest'
import {listExamples, listedCommands, ROOT} from '#support/program/build.ts'
import {findProgram} from '#support/tools/programs.ts'

const execute = promisify(execFile)
const folder = join(ROOT, 'man')
const pages = readdirSync(folder).sort()
const paths = pages.map((page) => join(folder, page))

const mandoc = findProgram('mandoc')
const man = findProgram('man')
const groff = findProgram('groff')
const missing = (name: string) => `no ${name} on this machine`

test('every listed command has a page', () => {
  const titles = listedCommands.map(({id}) => `nats-${id.replaceAll(':', '-')}.1`)
  expect(pages).toEqual(expect.arrayContaining(['nats.1', 'nats-stream-cluster.1', ...titles]))
})

test('long lists of flags have headings', () => {
  const text = readFileSync(join(folder, 'nats-consumer-add.1'), 'utf8')
  expect(text).toContain('.SH OPTIONS\n.SS Choosing messages\n.TP\n\\fB\\-\\-pull\\fR\n')
})

test('mandoc accepts all pages', async ({skip}) => {
  if (!mandoc) return skip(missing('mandoc'))
  expect(await execute(mandoc, ['-Tlint', ...paths])).toEqual({stdout: '', stderr: ''})
})

test('groff prints commands unchanged, without warnings', async ({skip}) => {
  if (!groff) return skip(missing('groff'))
  const options = ['-man', '-Tutf8', '-P-cbou', '-ww', '-rLL=1000n']
  const {stdout, stderr} = await execute(groff, [...options, ...paths], {maxBuffer: 2 ** 26})
  expect(stderr).toBe('')
  const lines = new Set(stdout.split('\n').map((line) => line.trim()))
  const examples = listedCommands.flatMap(listExamples).flatMap((example) => example.split('\n'))
  expect(examples.filter((line) => !lines.has(line.trim()))).toEqual([])
})

test('man shows a page', async ({skip}) => {
  if (!man) return skip(missing('man'))

  const env = {...process.env, MANWIDTH: '80', LC_ALL: 'C.UTF-8'}
  const {stdout, stderr} = await execute(man, ['-l', join(folder, 'nats-kv-del.1')], {env})
  expect(stderr).toBe('')
  expect(stdout.replace(/\n.*\n$/, '')).toBe(`\
NATS-KV-DEL(1)                       NATS                       NATS-KV-DEL(1)

NAME
       nats-kv-del, nats-kv-rm - Delete a key or a bucket

SYNOPSIS
       nats kv del BUCKET [KEY] [flags]

DESCRIPTION
       Deleting a key adds a delete marker, which watchers see, and keeps its
       history.  purge removes the history too.

       Impact: deletes.

ARGUMENTS
       BUCKET Name of the bucket

       KEY    Key; without it the bucket is deleted

OPTIONS
       -j, --json
              Print JSON

       -f, --force
              Skip the confirmation

       --dry-run
              Show what would change; the exit code is 10 if anything would

       --whole
              Delete the whole bucket, as without KEY

       --revision SEQUENCE
              Delete the key only at this revision; otherwise exit with 8

       The flags to connect with (--server, --context, --creds, …) are in
       nats(1).

EXIT STATUS
       0 when it is done; nats(1) has the other codes.

EXAMPLES
       nats kv del CONFIG app.theme --force
       nats kv del CONFIG --force

SEE ALSO
       nats(1), nats-kv(1)
`)
})
