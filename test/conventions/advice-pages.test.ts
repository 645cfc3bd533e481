// Advice that offers no command names a page of the manual, which must describe that change.
import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'
import {guides} from '../../src/help/guides.ts'

const CHECKS = join(ROOT, 'src', 'lib', 'topics', 'diagnosis', 'lint', 'checks')
const source = readdirSync(CHECKS)
  .map((file) => readFileSync(join(CHECKS, file), 'utf8'))
  .join('')
const pointers = [
  ...source.matchAll(/adviseWithGuide\(\s*'([^']+)'(?:,\s*'([^']+)')?/g),
  ...source.matchAll(/'([^'\n]+); see `nats help ([\w-]+)`'/g),
].map(([, text, guide = 'troubleshooting']) => ({text: text!, guide}))

/** What a page must have for advice that names no flag. */
const MEANT: [advice: RegExp, command: string][] = [
  [/purge/, 'stream purge'],
  [/if you remove it/, 'consumer rm'],
  [/you drop/, 'dead-letters drop'],
  [/pull consumer/, 'pull consumer'],
  [/max_consumers/, '--max-consumers'],
  [/a source or subject/, '--source'],
  [/a new mirror/, '## A mirror lacks new messages'],
]

test('the advice is found', () => {
  expect(pointers.length).toBeGreaterThan(10)
})

test.each(pointers)('nats help $guide describes: $text', ({text, guide}) => {
  const page = readFileSync(join(ROOT, 'docs', guides[guide]!.page), 'utf8')
  const meant = MEANT.filter(([advice]) => advice.test(text)).map(([, command]) => command)
  const wanted = [...(text.match(/--[a-z-]+/g) ?? []), ...meant]
  expect(wanted).not.toEqual([])
  expect(wanted.filter((words) => !page.includes(words))).toEqual([])
})
