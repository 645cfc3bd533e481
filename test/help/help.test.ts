import {describe, expect, test} from 'vitest'
import {type Command, commands, index, readBuildFile, typed} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import type {Node} from '../../src/argv.ts'
import {chooseExamples} from '../../src/help/examples.ts'
import {MANY_FLAGS} from '../../src/help/flag-groups.ts'
import {renderHelp, renderShortHelp} from '../../src/help/help.ts'

const short = async (id: string) => String(await renderShortHelp(id, index, readBuildFile))
const complete = async (id: string) => String(await renderHelp(id, index, readBuildFile, []))
const shownFlags = ({flags}: Command) => Object.values(flags).filter(({hidden}) => !hidden)

function fits(text: string): boolean {
  const lines = text.trimEnd().split('\n')
  return lines.length <= 24 && lines.every((line) => line.length <= 80)
}

const listIds = ({children}: Node, above = ''): string[] =>
  Object.entries(children).flatMap(([name, child]) => [
    above + name,
    ...listIds(child, `${above}${name}:`),
  ])

describe('-h', () => {
  test('fits 80 by 24, and is the complete help if that fits', async () => {
    for (const id of ['', ...listIds(index.root)]) {
      const [text, all] = [await short(id), await complete(id)]
      expect.soft(fits(text), `choose fewer commonFlags for ${id}:\n${text}`).toBe(true)
      const pointer = id ? `nats ${id.replaceAll(':', ' ')} --help` : 'nats --help'
      if (fits(all)) expect.soft(text).toBe(all)
      else expect.soft(text).toContain(pointer)
    }
  })

  test('has the common flags, or else all, and always the required ones', async () => {
    for (const command of commands) {
      const flags = shownFlags(command)
      const names = flags.map(({name}) => name)
      const required = flags.filter((flag) => flag.required).map(({name}) => name)
      const {commonFlags = names} = command
      const known = [...names, ...Object.keys(index.globalFlags)]
      expect.soft(known, typed(command)).toEqual(expect.arrayContaining(commonFlags))

      const rows = (await short(command.id)).matchAll(/^ {2}(?:-\w, | {4})--(?:\[no-\])?([\w-]+)/gm)
      const shown = [...rows].map(([, name]) => name)
      expect
        .soft(shown, typed(command))
        .toEqual(expect.arrayContaining([...commonFlags, ...required]))
    }
  })

  test('of a long topic still names every command', async () => {
    const names = [...(await complete('stream')).matchAll(/^ {2}([a-z-]+) {2}/gm)].map(
      ([, name]) => name,
    )
    expect(names).toContain('seal')
    expect((await short('stream')).split(/[\s,]+/)).toEqual(expect.arrayContaining(names))
  })

  test.each([
    ['kv', 'put', 'key-value'],
    ['stream', 'add', 'streams'],
    ['consumer', 'add', 'consumers'],
    ['server:check', 'stream', 'checks'],
    ['auth:user', 'add', 'accounts'],
  ])('of %s describes %s, and names its guide', async (topic, command, guide) => {
    const page = await short(topic)
    expect(page).toMatch(new RegExp(`^  ${command} +[A-Z]`, 'm'))
    expect(page).toContain(`Guide: nats help ${guide}\n`)
  })

  test('begins with --pull for consumer add', async () => {
    const {stdout, code} = await nats('consumer add ORDERS -h')
    expect(code).toBe(0)
    expect(stdout).toMatch(/\nCommon flags\n +--pull /)
    expect(stdout).toMatch(
      /\nExamples\n {2}nats consumer add ORDERS DISPATCH --pull --defaults\n {2}nats /,
    )
  })

  test('prefers short examples, and breaks others outside of quotes', () => {
    const long = 'nats pub a "b c d e f" --count 2'
    expect(chooseExamples(['nats a', long, 'nats b'], 20)).toEqual(['nats a', 'nats b'])
    expect(chooseExamples([long], 20)).toEqual(['nats pub a \\', '  "b c d e f" \\', '  --count 2'])
  })
})

describe('--help', () => {
  test('puts long lists of flags under headings', () => {
    const long = commands.filter((command) => shownFlags(command).length >= MANY_FLAGS)
    expect(long.map(typed)).toContain('stream add')

    for (const command of long) {
      const groups = shownFlags(command).map(({helpGroup}) => helpGroup)
      const others = groups.filter((group) => group === undefined)
      expect.soft(new Set(groups).size, `use withGroups in ${typed(command)}`).toBeGreaterThan(2)
      expect.soft(others.length, `flags without a group in ${typed(command)}`).toBeLessThan(10)
    }
  })

  test('has every flag once', async () => {
    for (const command of commands) {
      const text = await complete(command.id)
      const rows = text.matchAll(/^ {2}(?:-\w, | {4})--(?:\[no-\])?([\w-]+)/gm)
      const names = shownFlags(command).map(({name}) => name)
      expect.soft([...rows].map(([, name]) => name).sort(), typed(command)).toEqual(names.sort())
      expect.soft(text).not.toContain('(default default)')
    }
  })

  test('begins with the common flags, also for programs', async () => {
    expect(await complete('consumer:add')).toMatch(/\nChoosing messages\n +--pull /)

    const markdown = await nats('consumer add --help-llm')
    expect(markdown.stdout).toMatch(/## Flags\n\n### Choosing messages\n\n.*\n.*\n\| `--pull`/)

    const {commands} = JSON.parse((await nats('help consumer add --json')).stdout)
    expect(commands[0].flags[0]).toMatchObject({name: 'pull', group: 'Choosing messages'})
  })
})
