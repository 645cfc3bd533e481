import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {describeBuild} from '../scripts/program.mjs'
import {BUILD, ROOT} from './support/program/build.ts'

/** Phrases that make readers stop. Write "reported" for "told", "existing" for "that is there". */
const UNCLEAR =
  /\b(told|tells|tell of|whoever|of which|all the same|what (there )?is there|as it stands)\b/i

const unclearLines = (name: string, text: string) =>
  text
    .split('\n')
    .flatMap((line, i) => (UNCLEAR.test(line) ? [`${name}:${i + 1}: ${line.trim()}`] : []))

test('summaries are short sentences without a full stop', () => {
  const {commands, topics} = describeBuild(BUILD)
  const wrong = [...commands, ...topics].filter(
    ({summary}) => !/^[A-Z][^\n]{5,59}(?<!\.)$/.test(summary),
  )
  expect(wrong.map(({name, summary}) => `${name}: ${summary}`)).toEqual([])
})

test('help, documentation and code avoid unclear phrases', () => {
  const below = (folder: string) =>
    readdirSync(join(ROOT, folder), {recursive: true, encoding: 'utf8'}).map((name) =>
      join(folder, name),
    )

  const pages = [
    'README.md',
    'CONTRIBUTING.md',
    'CHANGELOG.md',
    'SECURITY.md',
    ...below('docs'),
    ...below('src'),
  ]

  const files = pages.filter((name) => /\.(md|ts|json)$/.test(name))
  expect(
    files.flatMap((name) => unclearLines(name, readFileSync(join(ROOT, name), 'utf8'))),
  ).toEqual([])
})
