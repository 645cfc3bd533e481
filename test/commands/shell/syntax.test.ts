import {spawnSync} from 'node:child_process'
import {beforeEach, describe, expect, test, vi} from 'vitest'
import {CommandReader, parseLine, wordsBefore} from '#topics/shell/syntax.ts'

beforeEach(() => {
  vi.stubEnv('ENVIRONMENT', 'prod')
  vi.stubEnv('SPACED', 'two  words')
  vi.stubEnv('EMPTY', '')
  vi.stubEnv('MISSING', undefined)
  vi.stubEnv('KV', undefined)
  vi.stubEnv('JS', undefined)
  vi.stubEnv('HOME', '/home/ann')
})

const isCommand = (name: string) =>
  ['nats', 'kv', 'pub', 'sub', 'stream', 'rtt', 'use'].includes(name)
const parse = (line: string) => parseLine(line, isCommand)
const wordsOf = (line: string) => {
  const parsed = parse(line)
  return parsed.kind === 'steps' ? parsed.steps.map(({words}) => words) : parsed.script
}

test.each<[line: string, ...commands: string[][]]>([
  ['kv get  CONFIG a', ['kv', 'get', 'CONFIG', 'a']],
  [`pub a 'it is' "a \\"b\\"" c\\ d ''`, ['pub', 'a', 'it is', 'a "b"', 'c d', '']],
  ['sub orders.> $KV.* >', ['sub', 'orders.>', '$KV.*', '>']],
  ['sub > # all', ['sub', '>']],
  ['pub $JS.API.INFO "$JS.x" #comment', ['pub', '$JS.API.INFO', '$JS.x']],
  ['pub a#b "#c" \\#d', ['pub', 'a#b', '#c', '#d']],
  ['pub $ENVIRONMENT.new "${ENVIRONMENT}s"', ['pub', 'prod.new', 'prods']],
  ['pub a $SPACED$EMPTY $EMPTY', ['pub', 'a', 'two  words', '']],
  [`pub a '$MISSING' \\$MISSING $ a$`, ['pub', 'a', '$MISSING', '$MISSING', '$', 'a$']],
  ['kv put F x ~/file a~ "~"', ['kv', 'put', 'F', 'x', '/home/ann/file', 'a~', '~']],
  ['rtt;kv ls ;', ['rtt'], ['kv', 'ls']],
  ['rtt &&\n\n # next\nkv ls', ['rtt'], ['kv', 'ls']],
  ['pub a \\\n  b\\\nc', ['pub', 'a', 'bc']],
  ['pub a "one\ntwo"\nrtt', ['pub', 'a', 'one\ntwo'], ['rtt']],
  ['# nothing'],
  ['  '],
])('reads %j', (line, ...commands) => expect(wordsOf(line)).toEqual(commands))

test.each([
  ['stream cat S|jq .', 'nats stream cat S |jq .'],
  ['sub orders.> | head -1', "nats sub 'orders.>' | head -1"],
  ['sub > | jq', "nats sub '>' | jq"],
  ['kv get C a > "a b"', 'nats kv get C a > "a b"'],
  ['kv get C a 2>&1', 'nats kv get C a 2>&1'],
  ['nats kv put C "$ENVIRONMENT" <x', 'nats kv put C "${ENVIRONMENT?is not set}" <x'],
  ['echo new | nats kv put C a', 'echo new | nats kv put C a'],
  ['rtt && kv get C a > f; cat f *', 'nats rtt && nats kv get C a > f; cat f *'],
  ['kv put C a <<E\nrtt; x\nE', 'nats kv put C a <<E\nrtt; x\nE'],
  ['!ls $MISSING', 'ls $MISSING'],
  ['!case a in b) rtt ;; esac', 'case a in b) rtt ;; esac'],
])('passes %j to a shell', (line, script) =>
  expect((wordsOf(line) as string).replace(/ +/g, ' ').trim()).toBe(script),
)

test.each([
  ['pub a $MISSING', 'the variable MISSING is not set'],
  ['pub a "$(date)"', '$( works only in your system shell'],
  ['pub a `date`', '` works only in your system shell'],
  ['pub price $5', '$5 works only in your system shell'],
  ['pub a ${MISSING:-x}', '${ works only in your system shell'],
  ['pub a x&y', 'background jobs (&) are not supported'],
  ['kv get C a>b', '> is part of a word'],
  ['sub > --count 1', 'a flag follows >'],
  ['rtt;; rtt', 'a command is missing before ;'],
  ['rtt && ; rtt', 'a command is missing before ;'],
  ['pub a "x', 'a quote is not closed'],
  ["pub a 'x", 'a quote is not closed'],
  ['pub a \\', 'nothing follows the \\'],
  ['rtt ||', 'a command is missing after ||'],
  ['kv get C a |', 'a command is missing after |'],
  ['kv put C a <<E\nx', 'missing its closing line E'],
])('refuses %j', (line, problem) => expect(() => parse(line)).toThrow(problem))

test('a variable with the name of a NATS prefix is not used by accident', () => {
  vi.stubEnv('KV', 'other')
  expect(() => parse('pub $KV.C.a x')).toThrow(
    '$KV is ambiguous: it is both a variable and a NATS name',
  )
  expect(wordsOf("pub '$KV'.C.a ${KV}")).toEqual([['pub', '$KV.C.a', 'other']])
})

test('joins lines until a command is complete', () => {
  const read = (...lines: string[]) => {
    const reader = new CommandReader()
    return [...lines.map((line) => reader.add(line)), reader.take()]
  }

  expect(read('rtt', 'a \\', 'b', '')).toEqual(['rtt', undefined, 'a \\\nb', '', undefined])
  expect(read("pub a '{", '"b": 1 #', "}'")).toEqual([
    undefined,
    undefined,
    `pub a '{\n"b": 1 #\n}'`,
    undefined,
  ])

  expect(read('!cat <<-E', 'E x', '\tE', 'rtt')).toEqual([
    undefined,
    undefined,
    '!cat <<-E\nE x\n\tE',
    'rtt',
    undefined,
  ])

  expect(read('!echo $((1 << 2))', '!case a in a) ;; esac', 'x')).toEqual([
    '!echo $((1 << 2))',
    '!case a in a) ;; esac',
    'x',
    undefined,
  ])

  expect(read('rtt &&', '', '# x', 'rtt', 'pub "')).toEqual([
    undefined,
    undefined,
    undefined,
    'rtt &&\n\n# x\nrtt',
    undefined,
    'pub "',
  ])
})

test('a text of many lines is read in linear time', () => {
  const reader = new CommandReader()
  reader.add("pub a '")
  // Reading the whole text again for each line would exceed the time limit of a test.
  for (let i = 0; i < 100_000; i++) reader.add('a line of a long text, with "quotes"')
  expect(reader.add("'")).toHaveLength(8 + 100_000 * 37 + 1)
})

test.each([
  ['kv get C', ['kv', 'get'], 'C'],
  ['kv get ', ['kv', 'get'], ''],
  ['rtt; kv g', ['kv'], 'g'],
  ['rtt && ', [], ''],
  ['', [], ''],
])('completes the last command of %j', (line, words, last) =>
  expect(wordsBefore(line)).toEqual({words, last}),
)

describe('compared with bash', () => {
  /**
   * Separators, and parts of words that mean the same in this shell and in bash without file
   * patterns.
   */
  const PARTS = [
    'a',
    'B7',
    '.',
    '*',
    '-x',
    'a=',
    '#',
    '~/',
    '$KV2',
    'é',
    '@',
    '%',
    ',',
    '[a]',
    '?',
    '!',
    '^',
    '{',
    '}',
    "'a  b'",
    "'$ENVIRONMENT'",
    "'\\'",
    `'"'`,
    "''",
    "'#;|&<>'",
    "'\n'",
    '"a  b"',
    '"$ENVIRONMENT."',
    '"${SPACED}"',
    '"\\$x"',
    '"\\\\"',
    '"\\a"',
    '"\\""',
    `"'"`,
    '""',
    '"#;|&<>()"',
    '"\\\n"',
    '"$"',
    '\\ ',
    '\\a',
    '\\\\',
    "\\'",
    '\\"',
    '\\$',
    '\\;',
    '\\#',
    '\\>',
    'a\\\n.',
    ' \\\n ',
    '$ENVIRONMENT',
    '${ENVIRONMENT}',
    '$.',
    '$ ',
    ' ',
    ' ',
    ' ',
    '  ',
    '\t',
    ' # comment\nx ',
    '\nx ',
    ';x ',
    ' ; x ',
    ' && x ',
    ' || x ',
  ]

  test('splits lines in the same way', () => {
    let seed = 1
    const random = (below: number) => {
      seed = (seed * 48271) % 2147483647
      return seed % below
    }

    const lines = Array.from({length: 5000}, () => {
      const parts = Array.from({length: 1 + random(9)}, () => PARTS[random(PARTS.length)])
      return `kv ${parts.join('')}`
    })

    // This shell refuses the other lines, for example those with the variable KV2, which is not
    // set.
    const readable = lines.flatMap((line) => {
      try {
        const parsed = parse(line)
        const isRun =
          parsed.kind === 'steps' &&
          parsed.steps.every(({words: [name]}) => name === 'kv' || name === 'x')
        return isRun ? [{line, steps: parsed.steps}] : []
      } catch {
        return []
      }
    })
    expect(readable.length).toBeGreaterThan(3000)

    const script = `
      set -f +B
      kv() { for word; do printf '%s\\0' "$word"; done; printf '\\1\\0'; }
      x() { kv "$@"; }
      while IFS= read -r -d '' line; do eval "$line"; printf '\\2\\0'; done`

    const {stdout} = spawnSync('bash', ['-c', script], {
      input: readable.map(({line}) => `${line}\0`).join(''),
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    })

    const seen = stdout.split('\u0002\0').slice(0, -1)
    expect(seen).toHaveLength(readable.length)
    const differing = readable.flatMap(({line, steps}, i) => {
      // All commands succeed, so bash skips those after `||`.
      const runs = steps.filter(({separatorBefore}) => separatorBefore !== '||')
      const expected = runs
        .map(({words}) => `${[...words.slice(1), '\u0001'].join('\0')}\0`)
        .join('')
      return seen[i] === expected ? [] : [{line, bash: seen[i], here: expected}]
    })
    expect(differing).toEqual([])
  })
})
