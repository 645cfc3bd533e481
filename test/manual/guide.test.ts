import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {renderText, type Text} from '#core/output/sanitize.ts'
import {index, ROOT, readBuildFile} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {interpret} from '../../src/argv.ts'
import {findLinkTarget, renderGuide} from '../../src/help/guide.ts'
import {guideGroups, guides} from '../../src/help/guides.ts'

const plain = (text: Text) =>
  [...renderText(text, {terminal: false, colors: false, columns: Infinity})].join('')

test('a guide keeps headings, lists, code and tables readable without markup', async () => {
  const page = `# Title

See **this** [page](checks.md#top), [that](https://nats.io) and \`a_b\`.

- one
- two

| name | meaning |
| --- | --- |
| \`a\` | ${'long '.repeat(20)}|

    nats sub '*'

\`\`\`bash
nats pub a \\
--count 2
\`\`\`

\`\`\`text
Published
\`\`\`
`
  expect(plain(await renderGuide('scripts', page))).toBe(`Title

See this page (nats help checks), that (https://nats.io) and \`a_b\`.

- one
- two

name  meaning
\`a\`   ${'long '.repeat(15).trim()}
      ${'long '.repeat(5).trim()}

    nats sub '*'

  $ nats pub a \\
    --count 2

    Published
`)
})

test('each row of a table that does not fit has the headings', async () => {
  const long = 'x'.repeat(60)
  const page = `| name | matches | fails |\n| - | - | - |\n| a | ${long} | b |\n| c | | d |\n`
  expect(plain(await renderGuide('scripts', page))).toBe(
    `name: a\nmatches: ${long}\nfails: b\n\nname: c\nfails: d\n`,
  )
})

test('a task is followed by its command on one line', async () => {
  const long = `nats pub a ${'--header a:b '.repeat(12)}hi`
  const page = `| to | run |\n| - | - |\n| publish | \`${long}\` |\n| count | \`nats sub '>' \\| wc\` |\n`
  expect(plain(await renderGuide('scripts', page))).toBe(
    `To publish:\n  $ ${long}\n\nTo count:\n  $ nats sub '>' | wc\n`,
  )
})

test('the tables of tasks have only commands in their second column', () => {
  const rows = Object.keys(guides).flatMap((name) => {
    const tables = readBuildFile(`guides/${name}.md`).match(/^\| to +\| run +\|\n(\|.*\n)+/gm) ?? []
    return tables.flatMap((table) => table.trim().split('\n').slice(2))
  })
  expect(rows.length).toBeGreaterThan(80)
  expect(rows.filter((row) => !/ \| `[^`]+`(, `[^`]+`)* +\|$/.test(row))).toEqual([])
})

test.each(['token', 'quickstart', 'straem'])('help %s names the list of guides', async (word) => {
  await nats.fails(`help ${word}`, 2, 'nats help guides')
})

test('no guide has the name of a command, and each is printed completely', async () => {
  for (const name of Object.keys(guides)) {
    expect(index.root.children).not.toHaveProperty(name)
    expect(index.root.names).not.toHaveProperty(name)
    const {stdout, stderr, code} = await nats(`help ${name}`)
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    expect(stdout.split('\n').length).toBeGreaterThan(30)
    expect(stdout).not.toMatch(/\]\(/)
  }
})

const isHelp = (line: string) => /help|guide/.test(interpret(line.split(' ').slice(1), index).kind)

test('each link of a guide leads to a URL, or to a command that shows help', () => {
  const targets = Object.entries(guides).flatMap(([name, {page}]) => {
    const links = readBuildFile(`guides/${name}.md`).matchAll(/(?<!!)\[[^\]]*\]\(([^)]+)\)/g)
    return [...links].flatMap(([, href]) => findLinkTarget(href!, page) ?? [])
  })
  expect(targets).toEqual(expect.arrayContaining(['nats help limits', 'nats backup edit --help']))

  const own = targets.filter((target) => !/^https:|^nats COMMAND --help$/.test(target))
  expect(own.filter((target) => !target.startsWith('nats ') || !isHelp(target))).toEqual([])
})

test('each page that a text of the program or a guide names can be shown', () => {
  const files = readdirSync(join(ROOT, 'src'), {recursive: true, encoding: 'utf8'})
  const sources = files.filter((name) => name.endsWith('.ts'))
  const texts = [
    ...sources.map((name) => readFileSync(join(ROOT, 'src', name), 'utf8')),
    ...Object.keys(guides).map((name) => readBuildFile(`guides/${name}.md`)),
  ]
  const lines = texts.flatMap((text) => text.match(/nats help [a-z][a-z-]*/g) ?? [])
  expect(lines).toContain('nats help expressions')
  expect(lines.filter((line) => !isHelp(line))).toEqual([])
})

test.each([
  ['dead-letters', 'poison-messages'],
  ['backup', 'backups'],
  ['publish', 'messaging'],
  ['stream', 'streams'],
  ['consumer', 'consumers'],
  ['kv', 'key-value'],
  ['object', 'objects'],
  ['shell', 'shell-guide'],
])('the help of %s points to the guide %s', async (name, guide) => {
  const {stdout} = await nats(`help ${name}`)
  expect(stdout).toContain(`Usage\n  nats ${name} `)
  expect(stdout).toContain(`\nGuide: nats help ${guide}\n`)
})

test('the beginning of a name leads to its guide, but only after help', async () => {
  await nats.fails('help limit', 2, 'did you mean: nats help limits?')
  await nats.fails('install', 2, 'did you mean: nats server install?')
})

test('docs/README.md and `nats help guides` have the same groups and descriptions', async () => {
  const sections = readFileSync(join(ROOT, 'docs', 'README.md'), 'utf8').split('\n## ')
  const {stdout} = await nats('help guides')
  expect(stdout.match(/^\w+$/gm)).toEqual(Object.keys(guideGroups))

  for (const [title, group] of Object.entries(guideGroups)) {
    const section = sections.find((text) => text.startsWith(`${title}\n`))
    for (const {page, summary} of Object.values(group)) {
      expect(section).toContain(`](${page}): ${summary}\n`)
    }
  }
})
