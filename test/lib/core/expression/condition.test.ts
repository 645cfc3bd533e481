import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {Condition} from '#core/expression/condition.ts'
import {FUNCTIONS} from '#core/expression/functions.ts'
import {HEADERS, HeaderFields} from '#core/expression/headers.ts'
import {loadServerFields} from '#core/expression/server-types.ts'
import {ANY, objectType} from '#core/expression/types.ts'
import {SILENT} from '#core/output/reporter.ts'
import {ROOT} from '#support/program/build.ts'

const scope = {
  config: {
    name: 'ORDERS',
    subjects: ['orders.>', 'more'],
    metadata: {team: 'shop'},
    max_msgs: -1,
    max_age: 3_600_000_000_000,
    storage: 'file',
    retention: 'newer',
    novel: {depth: 3},
  },
  state: {messages: 7, bytes: 2 ** 40},
  headers: new HeaderFields([
    ['Type', 'paid'],
    ['Tag', 'a'],
    ['tag', 'B'],
    ['N', '10'],
  ]),
  conns: {uptime: '1d2h3m4s', version: '1.10.0'},
  body: {
    big: 9007199254740993n,
    text: '9007199254740993',
    price: '12.50',
    long: '0.100000000000000000001',
    float: 0.1,
    none: null,
    yes: true,
    wait: '90s',
    at: '2026-01-31T08:15:00.000000001Z',
    nan: 'NaN',
    list: [1],
  },
  info: {
    created: '2026-01-31T08:15:00Z',
    cluster: {
      leader: 'n1',
      replicas: [
        {name: 'n2', current: true},
        {name: 'n3', current: false, lag: 12},
      ],
    },
  },
}
const stream = loadServerFields('stream')
const {config = ANY, state = ANY} = stream
const conns = objectType(loadServerFields('connection'), true)
const names = objectType({
  config,
  state,
  info: objectType(stream, true),
  conns,
  headers: HEADERS,
  body: ANY,
})

const holds = (source: string) => new Condition(source, names).holds(scope)

/** The error for an expression, with its hint, after it has seen the data. */
function findError(source: string): string {
  try {
    const condition = new Condition(source, names)
    const isMatch = condition.holds(scope)
    condition.observer.observe(scope)
    condition.checkAgainstData('stream', isMatch, SILENT)
    return 'none'
  } catch (error) {
    const {message, hint = ''} = error as Error & {hint?: string}
    return `${message.split('\n')[0]}; ${hint}`
  }
}

describe('Condition', () => {
  test.each([
    'state.messages > 5',
    'state.messages > 5 and state.messages < 8 && !(state.messages == 6)',
    'not (state.messages < 5) or false',
    '"orders.>" in config.subjects',
    '"orders" not in config.subjects',
    '"team" in config.metadata',
    "config.metadata.team == 'shop'",
    'config.metadata["team"] matches "^sh"',
    'config.name startsWith "ORD" and config.name endsWith "ERS" and config.name contains "DE"',
    'not config.name contains "x"',
    'config.max_msgs == -1',
    'conns.uptime != "" and "" != conns.uptime',
    'state.bytes == 1024 ** 4',
    '2 + 3 * 4 - 1 == 13',
    '10 - 3 - 2 == 5 and 8 / 4 / 2 == 1',
    '2 ** 3 ** 2 == 512',
    '-2 ** 2 == -4 and -2 ^ 2 == -4 and (-2) ** 2 == 4 and 2 ** -1 == 0.5 and -2 * 3 + 1 == -5',
    '10 % 4 == 2 and 7 / 2 == 3.5',
    'len(config.subjects) == 2 && len(config.name) == 6',
    'any(info.cluster.replicas, {not .current})',
    'any(info.cluster.replicas, .lag > 10)',
    'all(info.cluster.replicas, #.name startsWith "n")',
    'count(info.cluster.replicas, .current) == 1',
    'config.subjects[0] == "orders.>" and config.subjects[-1] == "more"',
    'info.mirror.name == nil',
    'info?.mirror?.lag ?? 5 == 5',
    'state.messages in [1, 7] ? true : false',
    'state.messages in 5..10',
    'lower(config.name) == "orders" // a comment',
    '"a\\"b\\u0041" == `a"bA`',
    '1_000 == 1e3 and 0x10 == 16',
    'true',
    'headers.Type == "paid" and not (headers["type"] != "paid") and headers.Type == ["paid"] and "TYPE" in headers',
    'headers.Tag == "B" and not (headers.Tag != "a") and headers.tag[0] == "B" and len(headers.Tag) == 2',
    'headers.Tag startsWith "B" and headers.Tag contains "a,B" and lower(headers.Tag) == "b" and "a" in headers.Tag',
    'headers.N == 10 and headers.N > 9 and headers.N[0] > "9" and headers.N + 1 == 11 and headers.N in [9, 10]',
    '(headers.Missing ?? "x") == "x" and headers.Missing[0] == nil and keys(headers) == ["Type", "Tag", "tag", "N"]',
    'body.big == 9007199254740993 and body.big != 9007199254740992 and body.big == body.text',
    'body.text > 9007199254740992 and int(body.text) == 2 ** 53 + 1 and body.big == 0x20000000000001',
    '9223372036854776000 > 9223372036854775900 and 9007199254740991 + 2 == body.big and body.big * 2 / 2 == body.big',
    'body.price == 12.5 and body.price + 1 == 13.5 and body.price != "12.5" and body.price > "9.00"',
    'body.long > 0.1 and body.long == 0.100000000000000000001 and body.float == 0.10000000000000001',
    'body.float + 0.2 == 0.3 and 19.99 * 100 == 1999 and 100.1 - 100 == 0.1 and 0.3 / 0.1 == 3',
    'not (body.none < 5) and not (body.none >= 0) and body.none + 1 == nil and body.none != 0 and not (body.nan > 1)',
    'config.no_ack == false and config.no_ack == nil and config.description == "" and state.num_deleted < 1',
    'config.compression == "none" and not config.sources and len(config.sources) == 0 and "no_ack" not in config',
    'not (info.mirror.lag == 0) and info.cluster.replicas[0].lag == 0 and (state.num_deleted ?? 5) == 5',
    'config.max_age == "1h" and config.max_age < duration("1d") and config.max_age * 2 in ["2h"] and config.max_age > 0',
    'conns.uptime > "2h" and conns.uptime < duration("2d") and conns.rtt == "" and conns.version > "1.9.2"',
    'body.wait == "1m30s" and body.wait < "2m" and body.wait > duration("1m") and "3d" != "3D"',
    'info.created == "2026-01-31T09:15:00.000+01:00" and info.created > "2026-01-31T09:00:00+01:00"',
    'info.created > "2026-01" and info.created > date("2026-01-31") and info.created == "2026-01-31T08:15"',
    'body.at > info.created and body.at - info.created == 1 and info.created + "1h" == "2026-01-31T09:15:00Z"',
    'now() - duration("1h") < now() and info.created - config.max_age == "2026-01-31T07:15:00Z"',
    'state.bytes in 0..2e12 and 5.5 in 5..6 and len(1..3) == 3',
    '"a.1" matches "^a\\.\\d$" and "ax1" not matches "^a\\.1" and config.name matches "(?i)orders" and "\\$" == "$"',
    'len("😀") == 1 and "orders." + 7 == "orders.7" and sum(info.cluster.replicas, .lag) == 12',
  ])('%s', (source) => expect(holds(source)).toBe(true))

  test.each([
    ['nosuch > 3', 'unknown name nosuch\n | nosuch > 3\n | ^'],
    ['state.', 'unexpected end of expression\n | state.\n | ......^'],
    ['state.messages >', 'unexpected end of expression'],
    ['(true', 'expected ) but got end of expression'],
    ['true true', 'unexpected true'],
    ['a@b', 'cannot read "@"\n | a@b\n | .^'],
    ['system("x")', 'unknown function system'],
    ['constructor("x")', 'unknown function constructor'],
    ['state.messages', 'state.messages is a number, but a boolean is required'],
    ['config.name matches "("', 'matches: "(" is not a regular expression'],
    ['', 'unexpected end of expression'],
  ])('rejects %j', (source, message) => {
    expect(() => holds(source)).toThrow(`--expression: ${message}`)
  })

  test.each([
    ['!(state.msgs > 0)', 'no stream has the field state.msgs; did you mean messages?'],
    [
      'true or config["maxAge"] > 0',
      'no stream has the field config.maxAge; did you mean max_age?',
    ],
    [
      'none(info.cluster.replicas, .curent)',
      'the field info.cluster.replicas[*].curent; did you mean current?',
    ],
    ['filter(info.sources, true)[0].nam == nil', 'did you mean name?'],
    ['info?.mirror?.lagg ?? true', 'did you mean lag?'],
    ['"seald" not in config', 'did you mean sealed?'],
    ['config.novel.dept != 3', 'no stream has the field config.novel.dept; did you mean depth?'],
    ['config.metadata.tema != "shop"', 'did you mean team?'],
    ['state.constructor == nil', 'no stream has the field state.constructor'],
    ['messages > 0', 'unknown name messages; did you mean state.messages?'],
    ['any(info.cluster.replicas, current)', 'did you mean .current?'],
    ['.current', '# and .field can only be used inside a list function'],
    [
      'config.subjects.length > 0',
      'config.subjects is a list, which has no field length; use len(…)',
    ],
    [
      'config.storage != "File"',
      'no stream has the value File in config.storage; did you mean file?',
    ],
    ['config.storage not in ["file", "mem"]', 'did you mean memory?'],
    ['config.storage == "file" or "memory"', '"memory" is a string, but a boolean is required'],
    [
      'config.subjects != "a"',
      'to check whether the list contains an item, write: "a" in config.subjects',
    ],
    ['"ORD" not in config.name', 'write config.name contains "ORD"'],
    [
      'state.messages != "many"',
      'state.messages is a number and "many" is a string, so they cannot be compared',
    ],
    ['state.bytes < "1GB"', 'cannot be compared'],
    ['config.name != 5', 'write "5" in quotes'],
    ['config.sealed != "true"', 'cannot be compared'],
    ['headers.Type != true', 'write "true" in quotes'],
    ['config.name > 5', '"ORDERS" is not a number'],
    ['1 < state.messages < 5', 'which cannot be used with <'],
    ['state.messages > nil', 'nil can only be compared with == or !='],
    ['info.created < "yesterday"', 'write a time such as'],
    ['body.at < "yesterday"', '"yesterday" is not a time'],
    ['info.created > 1700000000', 'write a time such as'],
    ['info.created != "2026-01-31"', 'write info.created startsWith "2026-01-31"'],
    ['info.created > now() - 3600', '3600 has no unit'],
    ['config.max_age > "1 hour"', '"1 hour" is not a duration'],
    ['conns.uptime > 60', 'write a unit, such as "60s"'],
    ['body.list != 1', 'body.list is compared with a number, but it is a list in every stream'],
    ['len(state.messages) == 0', 'which cannot be used with len'],
    ['len(config.name, 1) == 0', 'len has too many arguments'],
  ])('finds the mistake in %s', (source, message) => {
    expect(findError(source)).toContain(message)
  })

  test.each([
    'config.novel.depth == 3',
    'config.retention == "newer"',
    'config.mirror.external.api == nil',
    'config.metadata.owner == nil',
    'body.yes == true or body.yes == "true"',
    'config.metadata.tema == "shop"',
  ])('accepts what only the data or only our types have: %s', (source) => {
    expect(findError(source)).toBe('none')
  })

  test('supports long lists', () => {
    const condition = new Condition(
      'max(list) == 149999 and min(list) == 0',
      objectType({list: ANY}),
    )
    const many = {list: Array.from({length: 150_000}, (_, i) => i)}
    expect(condition.holds(many as object)).toBe(true)
  })

  test('only reads fields of the document', () => {
    expect(
      holds('body.constructor == nil and body.list.length == nil and body.text.length == nil'),
    ).toBe(true)
  })

  test('the guide has every function', () => {
    const guide = readFileSync(join(ROOT, 'docs', 'reference', 'expressions.md'), 'utf8')
    expect([...FUNCTIONS.keys()].filter((name) => !guide.includes(`\`${name}(`))).toEqual([])
  })
})
