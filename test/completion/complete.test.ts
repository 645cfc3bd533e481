import {beforeEach, describe, expect, test, vi} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {commands, globalFlags, readBuildFile} from '#support/program/build.ts'
import {findCandidates} from '../../src/completion/complete.ts'
import {findNameKind, type NameQuery} from '../../src/completion/kinds.ts'

// Plugins of this machine would be candidates.
beforeEach(() => {
  const empty = temporaryFolder()
  for (const name of ['PATH', 'XDG_CONFIG_HOME']) vi.stubEnv(name, empty)
})

/** The candidates for the end of a line, and the requests for names. */
async function complete(line: string, names: string[] = []) {
  const asked: NameQuery[] = []
  const found = await findCandidates(line.split(' '), readBuildFile, async (question) => {
    asked.push(question)
    return names.map((value) => ({value}))
  })
  return {found: typeof found === 'string' ? found : found.map(({value}) => value), asked}
}

describe('without names', () => {
  test.each<[line: string, found: string[] | string]>([
    ['con', ['consumer', 'context']],
    ['s', ['schema', 'server', 'service', 'shell', 'stream', 'subscribe']],
    // Aliases are offered only if no name matches.
    ['s in', ['info']],
    ['ctx prev', ['previous']],
    ['ob', ['object']],
    ['obs', ['obs']],
    ['help str', ['stream', 'streams']],
    ['help qu', ['quick-start']],
    ['help gu', ['guides']],
    ['help fl', ['flags']],
    ['qu', []],
    ['help stream quick', []],
    ['stream edit S --add-subject ', []],
    ['--context prod stream pu', ['purge']],
    ['STREAM', ['stream']],
    ['nosuch ', []],
    ['pub a --retry', []],
    ['stream add X --rete', ['--retention']],
    ['stream add X --retention ', ['limits', 'interest', 'workqueue', 'workq', 'work']],
    [
      'stream add X --retention=w',
      ['--retention=workqueue', '--retention=workq', '--retention=work'],
    ],
    ['server check --form', ['--format']],
    ['server check --format pro', ['prometheus']],
    ['server check --format=pro', ['--format=prometheus']],
    ['server check --namespace stream conn', ['connection']],
    ['server check --format text connection --form', []],
    ['server check --outfile ', 'files'],
    ['bench js --stream get pub --msgs 5 sy', ['sync']],
    ['s -a pu', ['purge']],
    ['completion f', ['fish']],
    ['pub a --no-tl', ['--no-tlsfirst']],
    // Omits flags that were given, unless they are repeatable, and flags that contradict them.
    ['pub --count 2 --cou', []],
    ['pub -H A:1 --head', ['--header']],
    ['stream purge S --keep 5 --seq', []],
    ['stream purge S --seq', ['--seq']],
    ['consumer next S C --nak --ac', []],
    ['stream seal S -- --se', []],
    ['stream restore ', 'folders'],
    ['object put FILES ', 'files'],
    ['stream add --config=', 'files'],
    ['pub --creds ', 'files'],
    ['sub a --command ./', 'files'],
    ['pub --context ../', 'files'],
    ['stream cat ./', 'files'],
    ['stream add ', []],
  ])('%s', async (line, found) => {
    expect(await complete(line)).toEqual({found, asked: []})
  })

  test('flags are offered where no more arguments can follow', async () => {
    const {found} = await complete('stream seal ORDERS ')
    expect(found).toEqual(expect.arrayContaining(['--force', '--server', '--help']))
  })
})

describe('names', () => {
  test.each<[line: string, question: Partial<NameQuery>]>([
    ['stream info ', {kind: 'stream'}],
    ['s i OR', {kind: 'stream', word: 'OR'}],
    ['con info ORDERS ', {kind: 'consumer', given: {stream: ['ORDERS']}}],
    ['consumer copy ORDERS ', {kind: 'consumer'}],
    [
      'consumer pause ORDERS A B ',
      {kind: 'consumer', given: {stream: ['ORDERS'], consumer: ['A', 'B']}},
    ],
    [
      '-s tls://a stream cat --follow ORDERS --subject orders.',
      {kind: 'subject', given: {'--server': ['tls://a'], '--follow': [true], stream: ['ORDERS']}},
    ],
    ['kv get CFG app.', {kind: 'key', word: 'app.', given: {bucket: ['CFG']}}],
    ['kv export CFG a b ', {kind: 'key', given: {bucket: ['CFG'], key: ['a', 'b']}}],
    ['obj get ', {kind: 'object store'}],
    ['obj get FILES ', {kind: 'object', given: {bucket: ['FILES']}}],
    ['--context=p', {kind: 'context', word: 'p'}],
    ['-sn', {kind: 'server', word: 'n'}],
    ['server report connections --cluster ', {kind: 'cluster'}],
    ['stream cluster peer-remove ORDERS ', {kind: 'peer', given: {stream: ['ORDERS']}}],
    ['service request shop ', {kind: 'endpoint', given: {service: ['shop']}}],
    ['micro info shop ', {kind: 'instance', given: {service: ['shop']}}],
  ])('%s', async (line, question) => {
    expect((await complete(line)).asked).toEqual([expect.objectContaining(question)])
  })

  test('are omitted if already given, unsafe to show or similar to a flag', async () => {
    const names = ['a', 'b', '-f', 'c\u001b[2J', 'd\ne', 'f\u202e', 'Gg']
    expect((await complete('kv export CFG a ', names)).found).toEqual(['b', 'Gg'])
  })

  test('match in any case if none matches exactly', async () => {
    expect((await complete('stream info or', ['ORDERS', 'other'])).found).toEqual(['ORDERS'])
    expect((await complete('stream info o', ['ORDERS', 'other'])).found).toEqual(['other'])
  })

  test('are limited without changing their common prefix', async () => {
    const names = Array.from({length: 5000}, (_, i) => `key.${i}`)
    const {found} = await complete('kv get CFG ', [...names, 'last'])
    expect(found).toHaveLength(1000)
    expect(found).toContain('last')
  })
})

// Arguments and flag values (by their word in help) that are not names. Add new ones here, or to
// src/completion/kinds.ts.
const OWN_TEXT =
  'destination until value revision body iterations id pattern size account server duration expect wait client ' +
  'filter-name NAME PASSWORD TOKEN JWT SEED URL DURATION PREFIX DOMAIN CLUSTER TAG HOST COUNT RATE PATTERN ASSERTION ' +
  'N|HOST,… BYTES NAME:VALUE TEXT PERCENT KEY=VALUE POLICY GROUP UNTIL GROUPS SERVER EXPRESSION SEQUENCE REVISIONS ' +
  'REVISION LINE TIME CRON COMMAND MAX PORT N VERSION THRESHOLD PENDING SEQUENCE|TIME PATH MESSAGES ACCOUNT USER CID ' +
  'LEVEL HOSTS COST api limit REASON SECONDS payload match REGEX CIDR START-END ZONE URLS LETTERS KEY FACTOR FORMAT TEMPLATE ' +
  'REPLICAS'

test('every argument and flag has a kind of names, or is listed above', () => {
  const own = new Set(OWN_TEXT.split(' '))
  const unknown = commands.flatMap(({id, args, flags}) => [
    ...Object.entries(args).flatMap(([name, {options}]) =>
      options || own.has(name) || findNameKind(id, name) ? [] : `${id} ${name}`,
    ),
    ...Object.values({...flags, ...globalFlags}).flatMap(({name, type, options, helpValue = ''}) =>
      type === 'boolean' ||
      options ||
      own.has(helpValue) ||
      findNameKind(id, `--${name}`, helpValue)
        ? []
        : `${id} --${name}`,
    ),
  ])
  const advice =
    'unknown placeholder: add it to src/completion/kinds.ts if Tab can offer values, or else to OWN_TEXT in this file'
  expect(unknown, advice).toEqual([])
})
