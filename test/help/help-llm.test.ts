import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {commands, index, listedCommands, ROOT, typed} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {interpret} from '../../src/argv.ts'
import {findScope} from '../../src/help/scope.ts'

const headings = (text: string) => text.match(/^##? .*/gm)

test('every command accepts --help-llm, before and after its name', () => {
  for (const command of commands) {
    const words = typed(command).split(' ')
    const expected = {kind: 'help as Markdown', id: command.id}
    expect(interpret([...words, '--help-llm'], index)).toEqual(expected)
    expect(interpret(['--help-llm', ...words], index)).toEqual(expected)
  }
  expect(interpret(['pub', 'a', 'b', '--help-llm'], index).kind).toBe('help as Markdown')
  expect(interpret(['pub', 'a', '--', '--help-llm'], index).kind).toBe('run')
})

test('the program lists every command with its tags', async () => {
  const {stdout} = await nats('--help-llm')
  const rows = [...stdout.matchAll(/^\| `nats (.*?)` \|.*\| `scope:\w+`, `impact:r[ow]`/gm)]
  expect(rows.map(([, name]) => name)).toEqual(listedCommands.map(typed))
})

test('a topic lists its commands', async () => {
  const {stdout} = await nats('server cluster --help-llm')
  expect(headings(stdout)).toEqual([
    '# nats server cluster',
    '## Usage',
    '## Subcommands',
    '## Global Flags',
  ])
  expect(stdout).toMatch(/^\| `nats server cluster step-down` \|.*`scope:system`, `impact:rw` \|$/m)
})

test('a command names the flags that change its impact', async () => {
  const {stdout} = await nats('sub --help-llm')
  const sections = ['Usage', 'Arguments', 'Flags', 'Examples', 'Global Flags']
  expect(headings(stdout)).toEqual(['# nats subscribe', ...sections.map((title) => `## ${title}`)])
  expect(stdout).toContain('**Tags:** `scope:user`, `impact:ro`')
  expect(stdout).toContain('with `--durable` it can delete or consume data')
})

test('commands that send requests to the system account have the scope system', () => {
  // `lint` also works without that account.
  const asking = commands.filter(({id}) => {
    const source = readFileSync(join(ROOT, 'src/commands', `${id.replaceAll(':', '/')}.ts`), 'utf8')
    return id !== 'lint' && source.includes('this.servers(')
  })
  expect(asking.length).toBeGreaterThan(10)
  expect(asking.map(typed).filter((name) => findScope(name) !== 'system')).toEqual([])
})
