import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {globalFlags} from '#core/flags/flags.ts'
import {listExamples, listedCommands, ROOT, typed} from '#support/program/build.ts'
import {commandClasses} from '#support/program/classes.ts'
import {nats} from '#support/run/cli.ts'
import type {FlagHelp, Program} from '../../src/help/help-json.ts'

const program: Program = await nats.json('help')
const find = (name: string) => program.commands.find((command) => command.name === name)!

test('describes every command, with its examples as typed', () => {
  expect(program).toMatchObject({
    format: 'nats-help/1',
    version: expect.stringMatching(/^\d+\.\d+\.\d+$/),
  })
  expect(program.commands.map(({name, examples}) => [name, examples])).toEqual(
    listedCommands.map((command) => [typed(command), listExamples(command)]),
  )
})

type Declared = Record<string, string | boolean | undefined>

/** The flags as declared for oclif, with the property names of the JSON. */
const declared = (flags: object) =>
  Object.entries(flags as Record<string, Declared>)
    .filter(([, {hidden}]) => !hidden)
    .map(([name, {char, aliases, type, allowNo, options, multiple, summary}]) => {
      const switches = {negatable: allowNo || undefined, repeatable: multiple || undefined}
      return {name, char, aliases, type, values: options, description: summary, ...switches}
    })
const withoutDefaults = (flags: FlagHelp[]) =>
  flags.map(({value, default: _, env, impact, group, ...flag}) => flag)
/** Flags under headings are in the order of the help. */
const sorted = (flags: {name: string}[]) => [...flags].sort((a, b) => (a.name < b.name ? -1 : 1))

test('describes flags and arguments as oclif parses them', async () => {
  const {json, ...connection} = globalFlags
  expect(withoutDefaults(program.flags)).toEqual(declared(connection))

  const classes = new Map(commandClasses)
  for (const {name, flags, arguments: args} of program.commands) {
    const Class = classes.get(name)!
    expect(sorted(withoutDefaults(flags)), name).toEqual(sorted(declared({json, ...Class.flags})))
    const wanted = Object.entries(Class.args ?? {}).map(
      ([arg, {required, options, multiple, description}]) => {
        const switches = {required: required || undefined, repeatable: multiple || undefined}
        return {name: arg, values: options, description, ...switches}
      },
    )
    expect(args.map(({default: _, ...arg}) => arg)).toEqual(wanted)
  }
})

test('describes arguments, values, defaults, variables and aliases', () => {
  expect(find('kv del').arguments).toEqual([
    {name: 'bucket', required: true, description: 'Name of the bucket'},
    {name: 'key', description: 'Key; without it the bucket is deleted'},
  ])
  expect(find('rtt').arguments).toMatchObject([{name: 'iterations', default: '5'}])
  expect(find('stream rm').aliases).toEqual(['stream delete', 'stream del'])
  expect(find('context ls').aliases).toEqual(['context list', 'context l'])

  const flags = [...program.flags, ...find('stream add').flags, ...find('server run').flags]
  expect(flags).toEqual(
    expect.arrayContaining([
      expect.objectContaining({
        name: 'timeout',
        value: 'DURATION',
        default: '5s',
        env: 'NATS_TIMEOUT',
      }),
      expect.objectContaining({name: 'ack', negatable: true, default: 'true'}),
      expect.objectContaining({name: 'install', env: 'NATS_SERVER_INSTALL'}),
    ]),
  )
})

test('shows the JSON that a command prints, with an example', () => {
  expect(find('kv put').output).toEqual([
    {
      command: 'nats kv put CONFIG app.theme dark --json',
      shape: {bucket: 'string', key: 'string', revision: 'number'},
    },
  ])
  expect(find('stream cat').output).toMatchObject([{lines: true, shape: {subject: 'string'}}])

  // Optional members are listed too.
  expect(find('stream info').output).toMatchObject([
    {shape: {config: {mirror: {name: 'string'}, placement: {}}}},
  ])
})

test('has the exit codes of docs/reference/output.md', () => {
  const meanings = [...new Set(program.exit_codes.map(({meaning}) => meaning))]
  const rows = meanings.map((meaning) => {
    const codes = program.exit_codes
      .filter((code) => code.meaning === meaning)
      .map(({code}) => code)
    return [codes.join(', '), meaning]
  })

  const [, table = ''] = readFileSync(join(ROOT, 'docs/reference/output.md'), 'utf8').split(
    /^\| code .*\n.*\n/m,
  )
  const found = [...table.split('\n\n')[0]!.matchAll(/^\| (.*?) *\| (.*?) *\|$/gm)]
  expect(found.map(([, codes, meaning]) => [codes, meaning])).toEqual(rows)
})

test('has the exit codes of commands that report a status', () => {
  expect(find('server doctor').exit_codes).toContainEqual({code: 2, meaning: 'critical problems'})
})

test('describes a topic or a command', async () => {
  const [stream, cluster, add, hidden] = await nats.each([
    'help stream --json',
    'str c --help --json',
    'stream create ORDERS --help -j',
    'help consumer sub --json',
  ])

  const part = ({stdout}: {stdout: string}): Program => JSON.parse(stdout)
  const within = (name: string) =>
    program.commands.filter((command) => command.name.startsWith(`${name} `))
  expect(part(stream!)).toEqual({
    ...program,
    topics: program.topics.filter(({name}) => /^stream\b/.test(name)),
    commands: within('stream'),
  })
  expect(part(cluster!)).toMatchObject({
    topics: [{name: 'stream cluster', aliases: ['stream c'], summary: expect.any(String)}],
    commands: within('stream cluster'),
  })
  expect(part(add!)).toEqual({...program, topics: [], commands: [find('stream add')]})
  expect(part(hidden!).commands).toMatchObject([{name: 'consumer sub'}])
})
