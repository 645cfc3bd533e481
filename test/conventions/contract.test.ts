import {readdirSync, readFileSync} from 'node:fs'
import {describe, expect, test} from 'vitest'
import {hasSecret, isSecretName} from '#core/base/secrets.ts'
import {
  type Command,
  commands,
  globalFlags,
  index,
  listExamples,
  listedCommands,
  readBuildFile,
  typed,
} from '#support/program/build.ts'
import {
  type CommandClass,
  commandClasses,
  commandWith,
  parseWith,
  requiredArgs,
} from '#support/program/classes.ts'
import {nats} from '#support/run/cli.ts'
import {splitWords} from '#support/run/shell-words.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {interpret} from '../../src/argv.ts'
import {renderHelp} from '../../src/help/help.ts'

test('help lists defaults that are not parser defaults', () => {
  const flags = (id: string) => commands.find((command) => command.id === id)!.flags
  expect(globalFlags.timeout).toMatchObject({default: '5s'})
  expect(flags('subscribe')['report-top']).toMatchObject({default: '10'})
  expect(flags('stream:add').storage).toMatchObject({default: 'file'})
})

/**
 * Returns the commands for which `find` reports a problem. Empty values mean that there is none.
 */
function wrong(find: (command: Command) => unknown): Record<string, unknown> {
  const found = commands.map((command) => [typed(command), find(command)] as const)
  return Object.fromEntries(
    found.filter(([, problem]) => (Array.isArray(problem) ? problem.length > 0 : problem)),
  )
}

test('every command has a summary of one line', () => {
  expect(wrong(({summary}) => !/^[A-Z].{7,79}[^.]$/.test(summary) && summary)).toEqual({})
})

test('flags with secrets are recognized, so that their values are not saved or shown', () => {
  const all = [
    ...Object.values(globalFlags),
    ...commands.flatMap(({flags}) => Object.values(flags)),
  ]
  const secret = all.filter(({helpValue}) =>
    /^(PASSWORD|PASSPHRASE|TOKEN|SECRET|SEED|JWT)$/.test(helpValue ?? ''),
  )

  expect([...new Set(secret.map(({name}) => name))].sort()).toEqual([
    'jwt',
    'pass',
    'password',
    'seed',
    'token',
  ])
  expect(
    secret.filter(({name}) => !isSecretName(name) || !hasSecret(`nats x --${name} y`)),
  ).toEqual([])
})

test('every argument and flag has a description', () => {
  const isMissing = (text?: string) => !/^[A-Z]/.test(text ?? '')
  expect(
    wrong(({args, flags}) => [
      ...Object.keys(args).filter((name) => isMissing(args[name]!.description)),
      ...Object.keys(flags).filter((name) => isMissing(flags[name]!.summary)),
    ]),
  ).toEqual({})
})

test('every command has an example that runs it', () => {
  const runs = (command: Command) =>
    listExamples(command)
      .flatMap((example) => example.split(/\n|\s(?:\||&&|;|\|\|)\s/))
      .map((part) => splitWords(part))
      .filter((words) => words[0] === 'nats')
      .map((words) => interpret(words.slice(1), index))
      .some((request) => request.kind === 'run' && request.id === command.id)
  expect(wrong((command) => !runs(command))).toEqual({})
})

test('flags that exclude others name existing flags', () => {
  // Commands share tables, which contain flags of other commands too.
  const names = new Set([globalFlags, ...commands.map(({flags}) => flags)].flatMap(Object.keys))
  expect(
    wrong(({contradictions = []}) =>
      contradictions
        .flatMap((table) => Object.entries(table).flat(2))
        .filter((flag) => !names.has(flag) && !names.has(flag.replace(/^no-/, ''))),
    ),
  ).toEqual({})
})

test('no two flags of a command, including the global ones, share a name or letter', () => {
  expect(
    wrong(({flags}) => {
      const all = [...Object.values(globalFlags), ...Object.values(flags)]
      const names = all.flatMap(({name, char, aliases = []}) => [
        name,
        ...aliases,
        ...(char ? [`-${char}`] : []),
      ])
      return names.filter((name, i) => names.indexOf(name) !== i)
    }),
  ).toEqual({})
})

test('help has the summary, the usage, and no line over 120 characters', async () => {
  const helps = await Promise.all(commands.map(({id}) => renderHelp(id, index, readBuildFile, [])))
  const texts = new Map(commands.map(({id}, i) => [id, helps[i]!.toString()]))
  expect(
    wrong((command) => {
      const text = texts.get(command.id)!
      const begins = text.startsWith(`${command.summary}.\n\nUsage\n  nats ${typed(command)}`)
      return begins ? text.split('\n').filter((line) => line.length > 120) : text
    }),
  ).toEqual({})
})

test('every command refuses an unknown flag before it does anything', async () => {
  const results = await Promise.all(
    commandClasses.map(async ([name, Class]) => {
      const command = commandWith(Class, ['--no-such-flag'])
      const error: Error = await command.run().then(
        () => new Error('it ran'),
        (thrown) => thrown,
      )
      return [name, `${error.message} (${command.toExitCode(error)})`]
    }),
  )

  // For monitoring, 2 is an alert and 3 means unknown.
  const codeOf = (name: string) => (name.startsWith('server check ') ? 3 : 2)
  const refusals = commandClasses.map(([name]) => [
    name,
    `unknown flag '--no-such-flag' (${codeOf(name)})`,
  ])
  expect(Object.fromEntries(results)).toEqual(Object.fromEntries(refusals))
})

test('help and usage errors need no server, and have the right exit codes', async () => {
  const offline = nats.on(() => NOWHERE)
  expect(await offline('stream add --help')).toMatchObject({code: 0, stderr: ''})
  for (const [line, code] of [
    ['stream add', 2],
    ['server check stream', 3],
  ] as const) {
    expect(
      await offline.fails(
        `${line} --no-such-flag`,
        code,
        "nats: error: unknown flag '--no-such-flag'",
      ),
    ).toMatchObject({stdout: ''})
  }
})

describe('what users guess from similar commands', () => {
  /** The commands with a flag that help lists. */
  const withFlag = (flag: string) =>
    commandClasses.filter(([name]) => {
      const declared = commands.find((command) => typed(command) === name)?.flags[flag]
      return declared && !declared.hidden
    })

  /** The flags of a command line, or the message of its error. */
  const parse = (Class: CommandClass, ...words: string[]) =>
    parseWith(Class, [...requiredArgs(Class), ...words]).then(
      ({flags}) => flags,
      (error: Error) => error.message,
    )

  /** These ask nothing: --force replaces a file or a plugin. */
  const WITHOUT_QUESTION = [
    'auth account exports activation',
    'auth account query',
    'auth import',
    'auth init',
    'auth nkey gen',
    'auth nkey seal',
    'auth nkey unseal',
    'auth operator backup',
    'auth user add',
    'auth user credential',
    'completion',
    'plugins register',
  ]

  /** These ask, and --force also overrides a refusal. */
  const WITH_REFUSAL = ['context rm', 'stream cluster peer-remove']

  test.each(['-y', '--yes'])(
    '%s skips every question that --force skips, and overrides no refusal',
    async (yes) => {
      expect(withFlag('force').length).toBeGreaterThan(50)
      for (const [name, Class] of withFlag('force')) {
        const parsed = await parse(Class, yes)
        if (WITHOUT_QUESTION.includes(name)) {
          expect(parsed, name).toBe(`unknown flag '${yes}'`)
        } else if (WITH_REFUSAL.includes(name)) {
          expect(parsed, name).toEqual({...((await parse(Class)) as object), yes: true})
        } else {
          expect(parsed, name).toMatchObject({force: true})
        }
      }
    },
  )

  test.each([
    ['since', 'from', '2h'],
    ['from', 'since', '7'],
    ['count', 'limit', '7'],
    ['limit', 'count', '7'],
  ])('--%s can be given as --%s, where that name is free', async (flag, alias, value) => {
    const classes = withFlag(flag).filter(([, {flags = {}}]) => !(alias in flags))
    expect(classes.length).toBeGreaterThan(0)
    for (const [name, Class] of classes) {
      const expected = await parse(Class, `--${flag}`, value)
      expect(expected, name).toHaveProperty(flag)
      expect(await parse(Class, `--${alias}`, value), name).toEqual(expected)
      expect(await parse(Class, `--${alias}=${value}`), name).toEqual(expected)
    }
  })

  test.each([[['rm', 'del', 'delete', 'remove']], [['ls', 'list']]])(
    '%j are the same command',
    (names) => {
      expect(
        wrong(({id, aliases}) => {
          if (![id, ...aliases].some((name) => names.includes(name.split(':').at(-1) ?? ''))) {
            return false
          }

          const topic = id.split(':').slice(0, -1)
          return names.filter((name) => {
            const request = interpret([...topic, name], index)
            return request.kind !== 'run' || request.id !== id
          })
        }),
      ).toEqual({})
    },
  )

  test('every report has --csv, and --watch unless it is about a single moment', () => {
    const isReport = ({id}: Command) => id.split(':').includes('report')
    expect(
      wrong(
        (command) => isReport(command) && ['csv', 'watch'].filter((flag) => !command.flags[flag]),
      ),
    ).toEqual({
      'server report downgrade': ['watch'],
    })
  })

  test('every command that deletes has --dry-run, except those that consume messages', () => {
    const lacking = commands.filter(({impact, flags}) => impact === 'deletes' && !flags['dry-run'])
    expect(lacking.map(typed)).toEqual(['consumer next', 'consumer sub'])
  })

  test.each([
    ['doctor', 'did you mean: nats server doctor?'],
    ['context use', 'did you mean: nats context select?'],
    ['kv set', 'did you mean: nats kv put?'],
    ['kv copy', 'after `nats kv add NEW`, use: nats kv export OLD | nats kv import NEW'],
    ['consumer peek', 'to read without consuming: nats stream cat STREAM --consumer CONSUMER'],
    ['stream add S --msg-size 1', 'did you mean --max-msg-size?'],
    ['stream add S --window 1', 'did you mean --dupe-window?'],
    ['consumer add S C --pending 1', 'did you mean --max-pending?'],
    ['kv add K --value-size 1', 'did you mean --max-value-size?'],
    ['stream add S --msgs 1', 'did you mean --max-msgs?'],
    ['consumer add S C --steps 1', 'did you mean --backoff-steps?'],
    ['events --metric', 'did you mean --js-metric?'],
    ['auth account edit A --tier 1', 'did you mean --js-tier?'],
    ['kv get K a --emit-default', 'did you mean --emit-defaults?'],
    ['stream rm S --dry', 'did you mean --dry-run?'],
    ['sub a --time', 'did you mean --timestamp?'],
    ['streams', 'did you mean: nats stream?'],
    ['systen', 'did you mean: nats server?'],
    ['server cpu', 'did you mean: nats server report cpu?'],
    ['run', 'did you mean: nats bench run or nats plugins run or nats server run?'],
    ['obx', 'see: nats --help'],
    ['trafic', 'see: nats --help'],
    ['--sever x pub', 'did you mean --server?'],
    ['pubb a', 'did you mean: nats pub?'],
    ['context lss', 'did you mean: nats context ls?'],
    ['bench pubb orders', 'did you mean: nats bench pub?'],
  ])('nats %s gets the hint "%s"', async (line, hint) => {
    await nats.on(() => NOWHERE).fails(line, 2, `nats: hint: ${hint}`)
  })

  test.each([
    ['kv get K a --default x', '--emit-defaults'],
    ['kv get K a --path x', '--import-path'],
    ['stream rm S --run', '--dry-run'],
    ['object get B a --digest x', '--ignore-digest'],
    ['account restore saved --existing', '--skip-existing'],
    ['auth user edit U A --permissions x', '--clear-permissions'],
    ['auth account edit A --revocation x', '--rm-revocation'],
    ['consumer add S C --ttl 1h', '--pinned-ttl'],
    ['auth user add U A --ttl 1h', '--response-ttl'],
  ])('nats %s does not suggest %s, which means something else', async (line, flag) => {
    const {stderr} = await nats.on(() => NOWHERE).fails(line, 2, 'unknown flag')
    expect(stderr).not.toMatch(new RegExp(`did you mean.*${flag}`))
  })
})

test('the help of the program begins with the first steps, and lists every command', async () => {
  const text = String(await renderHelp('', index, readBuildFile, []))
  expect(text).toMatch(/^.*\n\nStart here\n {2}nats server run .*\n(.+\n)* {2}nats server doctor /)
  expect(text).toMatch(/\nJetStream\n(.+\n)* {2}dead-letters /)

  const names = new Set(listedCommands.map(({id}) => id.split(':')[0]))
  expect([...names].filter((name) => !text.includes(`\n  ${name} `))).toEqual([])
})

test.each([
  ['creates a reporter', /new Reporter\(/, ['lib/core/command.ts', 'lib/core/output/reporter.ts']],
  [
    'prints its lines',
    /\bwriteNotice\(/,
    ['lib/core/command.ts', 'lib/core/output/write-notice.ts'],
  ],
  [
    'declares a callback instead',
    /\b(warn|notice)\??(: \(\w+: string\) =>|\(\w+: string\): void$)|\btype Warn\b/m,
    [],
  ],
  // The text of `auth operator backup` is that of the Go client, on stdout.
  [
    'writes the prefix of warnings',
    /(['"`]|\\n)WARNING: (?!`)/,
    ['commands/auth/operator/backup.ts', 'lib/core/output/reporter.ts'],
  ],
])('no other file %s', (_, pattern, allowed) => {
  const files = readdirSync('src', {recursive: true, encoding: 'utf8'})
    .filter((file) => file.endsWith('.ts') && pattern.test(readFileSync(`src/${file}`, 'utf8')))
    .map((file) => file.replaceAll('\\', '/'))
  expect(files.sort()).toEqual(allowed)
})
