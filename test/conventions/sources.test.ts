import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'

const SRC = join(import.meta.dirname, '..', '..', 'src')
const files = readdirSync(SRC, {recursive: true, encoding: 'utf8'}).filter((file) =>
  file.endsWith('.ts'),
)

/** Lines of code that match, without comments, as `file: line`. */
function lines(pattern: RegExp, besides = /^$/): string[] {
  return files
    .filter((file) => !besides.test(file))
    .flatMap((file) =>
      readFileSync(join(SRC, file), 'utf8')
        .split('\n')
        .filter((line) => pattern.test(line) && !/^\s*(\/\/|\*|\/\*)/.test(line))
        .map((line) => `${file}: ${line.trim()}`),
    )
}

test('literals have one member a line: none is spread into another to save lines', () => {
  // Spread results of functions and conditions are fine: `...list.map(…)`, `...(isSet && {…})`.
  expect(lines(/\.\.\.(\{|\[$|\[[^[\]]*\](,|\)|$))/)).toEqual([])
})

test('comments are no wider than the code, which the formatter limits', () => {
  const tooWide = files.filter((file) =>
    /^(?=.{121}) *(\/\/|\*|\/\*)/m.test(readFileSync(join(SRC, file), 'utf8')),
  )
  expect(tooWide).toEqual([])
})

test('only the table of server behaviours compares the versions of servers', () => {
  // The others choose a release to install, and compare versions of this program.
  const comparing = /base.(server-)?versions\.ts|server-run.find\.ts|compare.outdated\.ts/
  expect(lines(/\b(compareVersions|parseVersion)\b/, comparing)).toEqual([])

  const tables = /server-versions\.ts|(stream-|consumer-|bucket.)fields\.ts/
  expect(lines(/['"`]2\.\d+[.\d]*['"`]/, tables)).toEqual([])
})

test('values are assigned one by one, and no statement returns void', () => {
  expect(lines(/^\s*;(\[|\(\{)|\breturn void /)).toEqual([])
})

test('exported types list their members, instead of referring to what a function returns', () => {
  expect(lines(/^export type .*\bReturnType</)).toEqual([])
})

test('long lists are not spread into arguments, whose number is limited', () => {
  expect(lines(/Math\.(max|min)\(\.\.\./)).toEqual([])
})

// In the executable, JSON.parse needs 8 KB for `{"999":0}`. The exceptions read files of the build.
test('nothing but lib/core/base/json.ts parses JSON from outside', () => {
  const ownFiles =
    /^(loading\/read-index|help\/.*|lib\/topics\/schema\/types|lib\/core\/base\/json)\.ts$/
  const parses = /\bJSON\.parse\b(?!\(readFile\(`(help\/|\$\{name\}\.json))|\.json(<.*>)?\(/
  expect(lines(parses, ownFiles)).toEqual([])
})

test('nothing uses structuredClone, which needs as much memory for such keys', () => {
  expect(lines(/\bstructuredClone\b/)).toEqual([])
})

// All terminal output must pass the sanitizer in lib/core/output (test/conventions/hostile). These functions
// would bypass it.
test.each([
  [
    'writes to stdout or stderr',
    /process\.(stdout|stderr)|\bconsole\.|writeSync\([12]\b|\/dev\/tty|\bfd: ?[12]\b/,
  ],
  ['has escape codes', /\\u001b|\\x1b|\\033|\\e\[/i],
  ['checks for a terminal', /\bisatty\b|\bisTTY\b|node:tty|NO_COLOR|FORCE_COLOR/],
  ['creates text that is printed without sanitizing', /\b(extends|new) Span\b/],
  [
    'draws colours, tables or questions',
    /from '(chalk|cli-table3|string-width)'|import\('(chalk|@inquirer)/,
  ],
])('nothing but lib/core/output %s', (_, pattern) => {
  expect(lines(pattern, /^lib\/core\/output\//)).toEqual([])
})

test('only canAsk decides on questions; these files read keys or run programs', () => {
  const others =
    /^lib\/core\/output\/|\/(browse|shell|stream\/view|change\/edit|body-notes|input|child)\.ts$/
  expect(lines(/\bisInputTerminal\b/, others)).toEqual([])
})

test('errors of the server have names: their numbers are in jetstream/api/error-codes.ts', () => {
  const number = /(?<![.\w])10(?!000)[0-2]\d\d\b/
  expect(lines(number, /error-codes\.ts$|^commands\/errors\//)).toEqual([])
})

// `promise.catch(() => {})` only says that other code waits for the promise.
test('errors are ignored only by ifSuccessful, which lets the tests see bugs', () => {
  const ignores =
    /\.catch\(\(\) => (undefined|false|true|''|\[\])\)|await (?!delay).*\.catch\(\(\) => \{\}\)/
  expect(lines(ignores)).toEqual([])
})
