import {readdirSync} from 'node:fs'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {
  type CommandClass,
  commandClasses,
  parseWith,
  requiredArgs,
} from '#support/program/classes.ts'
import {startServer} from '#support/servers/server.ts'

/**
 * All flags with a value and all arguments, with their name in errors and command lines that set
 * them.
 */
function settingsOf(Class: CommandClass) {
  const flags = Object.entries(Class.flags ?? {}).filter(([, {type}]) => type === 'option')
  const args = Object.entries(Class.args ?? {})
  return [
    ...flags.map(([name, declared]) => ({
      key: name,
      name: `--${name}`,
      declared,
      lines: (value: string) => [
        [...requiredArgs(Class, name), `--${name}`, value],
        [`--${name}=${value}`, ...requiredArgs(Class, name)],
      ],
    })),
    ...args.map(([name, declared], i) => ({
      key: name,
      name: name.toUpperCase(),
      declared,
      lines: (value: string) => {
        const later = args.slice(i + 1).filter(([, {required}]) => required)
        const words = [...args.slice(0, i).map(() => '1'), value, ...later.map(() => '1')]
        return [words, ...(declared.multiple ? [['1', ...words]] : [])]
      },
    })),
  ]
}

const settings = commandClasses.flatMap(([typed, Class]) =>
  settingsOf(Class).map((setting) => ({...setting, Class, title: `${typed} ${setting.name}`})),
)
/** Commands share many declarations; test each one once. */
const distinct = [...new Map(settings.map((setting) => [setting.declared, setting])).values()]

/** Parses a command line and returns the value, or undefined if it is refused. */
async function valueFrom(Class: CommandClass, key: string, line: string[]): Promise<unknown> {
  const parsed = await parseWith(Class, line).catch((error) => {
    expect(error, line.join(' ')).toMatchObject({name: 'UsageError', exitCode: 2})
  })
  return parsed && {...parsed.args, ...parsed.flags}[key]
}

describe('an empty value', () => {
  test('is refused unless the declaration accepts it', async () => {
    const wrong: string[] = []
    for (const {Class, key, title, declared, lines} of distinct) {
      for (const line of [lines('')[0]!, lines(' ').at(-1)!]) {
        const isAccepted = (await valueFrom(Class, key, line)) !== undefined
        if (isAccepted !== Boolean(declared.mayBeEmpty)) wrong.push(title)
      }
    }
    expect(wrong).toEqual([])
  })

  test('changes, deletes and writes nothing', async () => {
    const {nats} = await startServer({jetstream: true})
    await nats('stream add S --subjects s --defaults')
    await nats('publish s x --jetstream')

    for (const line of [
      "stream purge S --subject '' --force",
      "stream edit S --subjects '' --force",
    ]) {
      await nats.fails(
        line,
        2,
        ' is empty\nnats: hint: give it a value, and check for an unset shell variable',
      )
    }

    const cwd = temporaryFolder()
    await nats.fails("account backup '' --force", 2, 'the argument TARGET is empty', {cwd})
    expect(readdirSync(cwd)).toEqual([])
    expect(await nats.json('stream info S')).toMatchObject({
      config: {subjects: ['s']},
      state: {messages: 1},
    })
  })

  const declaring = (property: 'mayBeEmpty' | 'emptyMeansNotGiven') =>
    settings.filter(({declared}) => property in declared).map(({title}) => title)

  test('counts as omitted only for these flags', () => {
    // Reports ignore empty filters, and checks an empty --outfile.
    const isReport = /^(account|server|stream) (list|ls|report|request|watch) |--outfile$/
    expect(declaring('emptyMeansNotGiven').filter((name) => !isReport.test(name))).toEqual([
      'account restore --cluster',
      'account restore --tag',
      'audit analyze --load',
      'audit analyze --save',
      'audit gather --output',
      'audit gather --cluster',
      'auth account add --tags',
      'auth account edit --tags',
      'auth account edit --no-tags',
      'auth account imports add --local',
      'auth account imports edit --local',
      'auth account keys add --description',
      'auth account keys add --locale',
      'auth account keys edit --locale',
      'auth operator add --service',
      'auth operator add --tags',
      'auth operator edit --service',
      'auth operator edit --tags',
      'auth operator edit --no-tags',
      'auth user add --locale',
      'auth user add --tags',
      'auth user edit --locale',
      'auth user edit --tags',
      'auth user edit --no-tags',
      'backup restore account --cluster',
      'backup restore account --tag',
      'backup restore stream --cluster',
      'backup restore stream --tag',
      'consumer add --filter',
      'consumer add --target',
      'consumer add --deliver-group',
      'consumer sub --deliver-group',
      'counter get --stream',
      'counter list --stream',
      'counter view --stream',
      'errors edit --errors',
      'errors lookup --errors',
      'errors ls --errors',
      'errors validate --errors',
      'events --stream',
      'events --filter',
      'kv add --tags',
      'kv add --cluster',
      'kv add --republish-source',
      'kv add --republish-destination',
      'kv add --mirror-domain',
      'kv edit --tags',
      'kv edit --cluster',
      'kv edit --republish-source',
      'kv edit --republish-destination',
      'object add --tags',
      'object add --cluster',
      'object edit --tags',
      'object edit --cluster',
      'object put --description',
      'plugins register --summary',
      'publish --reply',
      'reply --command',
      'request --translate',
      'schema request --schema',
      'server account info --host',
      'server cluster step-down --host',
      'server cluster step-down --cluster',
      'server cluster step-down --tags',
      'server consumer-check --stream',
      'server consumer-check --consumer',
      'server consumer-check --raft-group',
      'server stream-check --stream',
      'server stream-check --raft-group',
      'service info --id',
      'service info --endpoint',
      'service request --translate',
      'service serve --command',
      'service stats --id',
      'stream add --tag',
      'stream add --cluster',
      'stream add --transform-source',
      'stream add --transform-destination',
      'stream add --republish-source',
      'stream add --republish-destination',
      'stream cat --expression',
      'stream cluster step-down --preferred',
      'stream copy --tag',
      'stream copy --cluster',
      'stream copy --transform-source',
      'stream copy --transform-destination',
      'stream copy --republish-source',
      'stream copy --republish-destination',
      'stream edit --tag',
      'stream edit --cluster',
      'stream edit --transform-source',
      'stream edit --transform-destination',
      'stream edit --republish-source',
      'stream edit --republish-destination',
      'stream get --translate',
      'stream grep --expression',
      'stream restore --cluster',
      'stream restore --tag',
      'stream view --translate',
      'stream view --subject',
      'subscribe --queue',
      'subscribe --expression',
    ])
  })

  test('is valid only for these arguments and flags', () => {
    expect(declaring('mayBeEmpty')).toEqual([
      'auth account add --description',
      'auth account edit --description',
      'auth account exports add --description',
      'auth account exports add --url',
      'auth account exports edit --description',
      'auth account exports edit --url',
      'auth account keys edit --description',
      'auth account mappings add CLUSTER',
      'auth operator add --account-server',
      'auth operator edit --account-server',
      'consumer add --description',
      'consumer copy --description',
      'consumer edit --description',
      'context add --description',
      'context add --nsc',
      'context add --decode',
      'context add --schema',
      'context add --import-path',
      'context copy --description',
      'context copy --nsc',
      'context copy --decode',
      'context copy --schema',
      'context copy --import-path',
      'context edit --description',
      'context edit --nsc',
      'context edit --decode',
      'context edit --schema',
      'context edit --import-path',
      'kv add --description',
      'kv create VALUE',
      'kv edit --description',
      'kv put VALUE',
      'kv update VALUE',
      'object add --description',
      'object edit --description',
      'plugins run ARGUMENTS',
      'publish BODY',
      'reply --queue',
      'reply BODY',
      'request BODY',
      'schema request BODY',
      'server check request --payload',
      'server exec COMMAND',
      'service request PAYLOAD',
      'service serve BODY',
      'stream add --description',
      'stream copy --description',
      'stream edit --description',
      'trace PAYLOAD',
    ])
  })
})

test('numbers and durations below 0 are refused, except -1 if the help documents it', async () => {
  const wrong: string[] = []
  for (const {Class, key, title, declared, lines} of distinct) {
    const accepts = async (value: string, line = lines(value)[0]!) =>
      (await valueFrom(Class, key, line)) !== undefined
    const values = await Promise.all(
      ['5', '5s'].map((text) => valueFrom(Class, key, lines(text)[0]!)),
    )
    if (!values.some((value) => typeof value === 'number' || typeof value === 'bigint')) continue

    for (const value of ['-5', '-5s', '-7d', '-10k', '-0.5', '-1h', '-9223372036854775808']) {
      if (await accepts(value, lines(value).at(-1))) wrong.push(`${title} accepts ${value}`)
    }

    const isDocumented = declared.summary?.includes('-1') ?? false
    for (const line of lines('-1')) {
      if ((await accepts('-1', line)) !== isDocumented) {
        wrong.push(`${title} ${isDocumented ? 'refuses' : 'accepts'} -1`)
      }
    }
  }
  expect(wrong).toEqual([])
})
