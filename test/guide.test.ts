import {expect, test} from 'vitest'
import {renderGuide} from '../src/help/guide.ts'
import {guides} from '../src/help/guides.ts'
import {pass, type Text} from '../src/lib/core/output/sanitize.ts'
import {index} from './support/program/build.ts'
import {nats} from './support/run/cli.ts'

const plain = (text: Text) =>
  [...pass(text, {terminal: false, colors: false, columns: Infinity})].join('')

test('a guide keeps headings, lists, code and tables readable without markup', async () => {
  const page = `# Title

See **this** [page](checks.md#top), [that](https://nats.io) and \`a_b\`.

- one
- two

| name | meaning |
| --- | --- |
| \`a\` | ${'long '.repeat(20)}|

    nats sub '*'
`
  expect(plain(await renderGuide(page))).toBe(`Title

See this page (nats help checks), that (https://nats.io) and \`a_b\`.

- one
- two

name  meaning
\`a\`   ${'long '.repeat(15).trim()}
      ${'long '.repeat(5).trim()}

    nats sub '*'
`)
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
