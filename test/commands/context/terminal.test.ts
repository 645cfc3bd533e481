import {existsSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {Store} from './support.ts'

const ENTER = '\r'
const DOWN = '\u001b[B'

function open(store: Store, words: string[], env: Record<string, string> = {}) {
  return nats.inTerminal(['context', ...words], {home: store.home, env})
}

function storeOfThree(): Store {
  const store = new Store()
  for (const name of ['alpha', 'beta', 'gamma']) store.put(name, `{"description": "${name}"}`)
  return store
}

test('a new context says how to use it, unless one is selected', async () => {
  const store = new Store()
  const add = async (name: string) => (await open(store, ['add', name]).done).stdout
  expect(await add('my office')).toContain("nats context select 'my office'")
  expect(await add('my office')).not.toContain('context select')
  await store.succeed(['select', 'my office'])
  expect(await add('home')).not.toContain('context select')
})

test('context select without a name offers a list', async () => {
  const store = storeOfThree()
  const terminal = open(store, ['select'])
  await terminal.waitFor('stdout', /Which context to select\?.*gamma/s)
  terminal.write(DOWN + ENTER)
  expect((await terminal.done).code).toBe(0)
  expect(store.selected()).toBe('beta')
})

test('typing filters the list of contexts', async () => {
  const store = storeOfThree()
  const terminal = open(store, ['info'])
  await terminal.waitFor('stdout', /Which context to show\?.*gamma/s)
  terminal.write('gam')
  await terminal.waitFor('stdout', (text) => /gamma/.test(text.slice(text.lastIndexOf('gam'))))
  await terminal.waitFor('stdout', (text) => !/alpha/.test(text.slice(text.lastIndexOf('?'))))
  terminal.write(ENTER)
  expect((await terminal.done).stdout).toContain('Description: gamma')
})

test('Ctrl+C in the list selects nothing', async () => {
  const store = storeOfThree()
  const terminal = open(store, ['select'])
  await terminal.waitFor('stdout', /gamma/)
  terminal.write('\u0003')

  const {code, stdout} = await terminal.done
  expect(code).toBe(130)
  expect(stdout).not.toContain('bug in nats')
  expect(existsSync(join(store.folder, 'context.txt'))).toBe(false)
})

test.each([
  ['y', 0, false],
  ['n', 1, true],
  ['', 1, true],
])('context rm asks; the answer %j ends with %i', async (answer, exitCode, remains) => {
  const store = storeOfThree()
  const terminal = open(store, ['rm', 'beta'])
  await terminal.waitFor('stdout', /Remove the context "beta"\?/)
  terminal.write(answer + ENTER)
  expect((await terminal.done).code).toBe(exitCode)
  expect(existsSync(store.file('beta'))).toBe(remains)
})

test('context edit offers to edit invalid text again', async () => {
  const store = storeOfThree()
  const editor = join(store.home, 'editor')
  writeFileSync(
    editor,
    'if grep -q "^user: : x" "$1"; then sed -i.old "s/^user:.*/user: x/" "$1"; else sed -i.old "s/^user:.*/user: : x/" "$1"; fi\n',
  )

  const terminal = open(store, ['edit', 'alpha'], {EDITOR: `sh ${editor}`})
  await terminal.waitFor('stdout', /Edit again\?/)
  terminal.write(ENTER)
  expect((await terminal.done).code).toBe(0)
  expect(store.saved('alpha')).toMatchObject({user: 'x', description: 'alpha'})
})

test('context edit keeps invalid text that is not edited again', async () => {
  const store = storeOfThree()
  const terminal = open(store, ['edit', 'alpha'], {
    EDITOR: 'sed -i.old "s/^user:.*/user: : x/"',
    TMPDIR: store.home,
  })
  await terminal.waitFor('stdout', /Edit again\?/)
  terminal.write(`n${ENTER}`)

  const {stdout, code} = await terminal.done
  expect(code).toBe(1)
  const kept = stdout.match(/text\s+is\s+kept\s+in\s+(\S+)/)![1]!
  expect(readFileSync(kept, 'utf8')).toContain('user: : x')
  expect(store.saved('alpha')).toEqual({description: 'alpha'})
})

test.each([
  ['schema', '--schema'],
  ['import_path', '--import-path'],
])('context edit refuses %s in the text, and asks nothing', async (key, flag) => {
  const store = storeOfThree()
  const {stdout, code} = await open(store, ['edit', 'alpha'], {
    EDITOR: `sed -i.old "s/^user:.*/${key}: a.proto/"`,
    TMPDIR: store.home,
  }).done

  expect(stdout.replace(/\s+/g, ' ')).toContain(`"${key}" can only be set with ${flag}`)
  expect(code).toBe(1)
  expect(store.saved('alpha')).toEqual({description: 'alpha'})
})
