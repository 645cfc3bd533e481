import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {findFault, findInvocations} from '#support/pages/command-lines.ts'
import {PAGES as MANUAL} from '#support/pages/manual.ts'
import {BUILD, ROOT} from '#support/program/build.ts'
import {describeBuild} from '../../scripts/docs/program.mjs'

const read = (name: string) => readFileSync(join(ROOT, name), 'utf8')

const PAGES = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...MANUAL.map((name) => `docs/${name}`),
]

/** The command lines in a text: between backticks, or after a colon. */
const spansIn = (text: string) =>
  [...text.matchAll(/`([^`\n]*\bnats [^`\n]*)`|: (nats [^`'",;\n]*)/g)].map(
    ([, span, end]) => (span ?? end)!,
  )

/**
 * Faults that are intended: placeholders such as `nats COMMAND --help`, example plugins, and
 * internal commands.
 */
const EXPECTED =
  /unknown command "(.* )?([A-Z]|hello|welcome|__complete)|has no flag --X|unknown flag '--completion-bash'/
/** Looks like a command, but is the description of a stream. */
const NO_COMMAND = 'nats bench stream'

/** Returns the lines that use a command, flag or value that does not exist. */
function faultsIn(lines: {place: string; line: string}[]): string[] {
  return lines
    .filter(({line}) => line !== NO_COMMAND && !/… --/.test(line))
    .flatMap(({place, line}) =>
      findInvocations(line)
        .map((words) => findFault(words.filter((word) => !/^(…|\[.*\])$/.test(word))))
        .filter((fault) => fault !== undefined && !EXPECTED.test(fault))
        .map((fault) => `${place}: ${line.trim()}: ${fault}`),
    )
}

test.each([
  ['server report connections --sort pending', '--sort has no value pending'],
  ['consumer reset ORDERS BILLING --time 1h', 'consumer:reset has no flag --time'],
  ['stream lst', 'unknown command'],
  ['stream info ORDERS BILLING', 'stream:info has 1 arguments'],
])('the check of this page finds a wrong command line: nats %s', (line, fault) => {
  expect(faultsIn([{place: 'page', line: `FOO=1 nats pub a b | nats ${line} 2> log`}])).toEqual([
    expect.stringContaining(fault),
  ])
})

test('the pages contain only commands, flags and values that exist', () => {
  const lines = PAGES.flatMap((place) => {
    const text = read(place)
    const blocks = [...text.matchAll(/^```\w*\n(.*?)^```|^(?: {4}.*\n)+/gms)].flatMap(([block]) =>
      block.split('\n'),
    )
    // Output has columns.
    const commands = blocks.map((line) => line.trim().replace(/ {3}.*/, ''))
    return [...commands, ...spansIn(text)].map((line) => ({place, line}))
  })
  expect(lines.length).toBeGreaterThan(300)
  expect(faultsIn(lines)).toEqual([])
})

test('blocks of commands can be pasted: only those that also show output have prompts', () => {
  const blocks = PAGES.flatMap((name) =>
    [...read(name).matchAll(/^```\w*\n(.*?)^```|(?:^ {4}.*\n)+/gms)].map(([block, inner]) =>
      (inner ?? block).trim(),
    ),
  )
  expect(blocks.filter((block) => block.split('\n').every((line) => /^\s*\$ /.test(line)))).toEqual(
    [],
  )
})

/** The lines of blocks of commands, and of indented blocks, that have a comment. */
function findComments(page: string): string[] {
  const blocks = page.matchAll(/^```(\w*)\n([\s\S]*?)^```|^ {4}.*/gm)
  return [...blocks]
    .filter(([, language = '']) => ['', 'bash', 'sh', 'console'].includes(language))
    .flatMap(([block, language, inner = block]) =>
      inner.split('\n').filter((line) => language !== 'console' || line.startsWith('$ ')),
    )
    .filter((line) => /(^|\s)#\s/.test(line.replace(/'[^']*'|"[^"]*"/g, '')))
}

// The default shell of macOS passes a pasted comment on as arguments.
test('commands have no comments', () => {
  expect(findComments('```bash\nnpm test  # all\n```\n\n    npm ci # first\n')).toHaveLength(2)
  expect(findComments("```yaml\na: 1 # one\n```\n\n    nats pub a ' # '\n")).toEqual([])

  const generated = readdirSync(join(ROOT, 'docs', 'commands')).map(
    (name) => `docs/commands/${name}`,
  )
  expect([...PAGES, ...generated].flatMap((name) => findComments(read(name)))).toEqual([])
})

test('help texts contain only commands, flags and values that exist', () => {
  const {commands, topics} = describeBuild(BUILD)
  const lines = [...commands, ...topics].flatMap(({name, ...help}) => [
    ...((help as {examples?: string[]}).examples ?? []).map((line) => ({place: name, line})),
    ...spansIn(JSON.stringify(help)).map((line) => ({place: name, line})),
  ])
  expect(faultsIn(lines)).toEqual([])
})

test('hints and comments in the source contain only commands, flags and values that exist', () => {
  const files = readdirSync(join(ROOT, 'src'), {recursive: true, encoding: 'utf8'}).filter((name) =>
    /\.ts$/.test(name),
  )
  const lines = files.flatMap((name) => {
    // Replaces expressions in templates such as `nats server run${port}` and
    // `nats stream info ${name}`.
    const text = read(join('src', name))
      .replaceAll('\\`', '`')
      .replace(/(?<=\w)\$\{[^}]*\}/g, '')
      .replace(/\$\{[^}]*\}/g, 'X')
    return spansIn(text).flatMap((line) => (line.startsWith('nats ') ? [{place: name, line}] : []))
  })

  // A sentence can continue after a command.
  expect(faultsIn(lines).filter((fault) => !/ has \d arguments$/.test(fault))).toEqual([])
})
