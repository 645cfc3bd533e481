import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'

/** What macOS lacks or does differently, and what to use instead. */
const GNU_ONLY: [pattern: RegExp, instead: string][] = [
  [/\bsed -i(?!\.)/, 'sed -i.old'],
  [/\bsed .*'s\/[^']*\/[^']*\\n/, 'perl -pe'],
  [/\bstat -c/, 'ls -ld'],
  [/\bwc -[clw]\b(?![^|]*\| xargs)/, 'wc -l | xargs, because macOS pads the number'],
  [/\bod -/, 'hex, which the tests put on the PATH'],
  [/\bscript(', \['| )-q\w/, 'wrapInTerminal'],
  [/\b(readlink -f|date -d|grep -P|base64 -w|head -n -|xargs -[rd]|mktemp -p|truncate -s)/, 'perl'],
  [/\| (tac|sha256sum|md5sum)\b|(?<![-\w] ?)\btimeout \d+ \w/, 'perl'],
  [/\bmapfile\b|\bwait -n|\bdeclare -A/, 'what bash 3.2 has'],
  [/\/bin\/(true|false)\b(?<!\/usr\/bin\/\w+)/, '/usr/bin/true'],
]
const LINUX_ONLY = /\/proc\/|\/dev\/full|\bunshare\b/

const root = join(import.meta.dirname, '..')
const list = (folder: string) =>
  readdirSync(join(root, folder), {recursive: true, encoding: 'utf8'})
    .filter((name) => /\.(ts|md)$/.test(name))
    .map((name) => `${folder}/${name}`)

/** The examples of commands and guides are run by tests, too. */
const files = [
  ...list('test'),
  ...list('src/commands'),
  'docs/guides/cookbook.md',
  'docs/guides/quick-start.md',
]
  .filter((file) => !/portable\.test\.ts$|run\/terminal\.ts$/.test(file))
  .map((file) => ({file, text: readFileSync(join(root, file), 'utf8')}))

test('tests and examples use only tools that macOS has too', () => {
  const found = files.flatMap(({file, text}) =>
    text.split('\n').flatMap((line, i) => {
      const rules = GNU_ONLY.filter(([pattern]) => pattern.test(line))
      return rules.map(([, instead]) => `${file}:${i + 1}: use ${instead}`)
    }),
  )
  expect(found).toEqual([])
})

test('files that use what only Linux has skip that elsewhere', () => {
  const isGuarded = (text: string) => /\btestOnLinux\(|\bexistsSync\(/.test(text)
  const found = files.filter(({text}) => LINUX_ONLY.test(text) && !isGuarded(text))
  expect(found.map(({file}) => file)).toEqual([])
})

test('no test or hook has a time limit of its own, which a slow machine would exceed', () => {
  const found = files.filter(({text}) => /^ *}, [\d_]{4,}\)$/m.test(text))
  expect(found.map(({file}) => file)).toEqual([])
})
