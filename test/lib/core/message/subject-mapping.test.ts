import {spawnSync} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

type Mapping = [source: string, destination: string, ...subjects: string[]]

const WORDS = ['abcde', 'abcd', 'abc', 'ab', 'a', 'éab', 'a-b', '-a-b', 'a--b', 'a-b-', '日本語']

const MAPPINGS: Mapping[] = [
  ['*.*', '$2.$1', 'a.b'],
  ['*.*', '{{wildcard(2)}}.x.{{ Wildcard( 1 ) }}', 'a.b'],
  ['*', '$0.{{wildcard(-1)}}.$+1', 'a'],
  ['*.b.*.>', '$2.$1.>', 'a.b.c.d.e', 'a.b.c.d', 'a.b.c'],
  ['a.>', '>', 'a.b.c', 'b.c', 'a'],
  ['>', 'a.>', 'b', 'b.c'],
  ['a', 'b', 'a', 'a.b'],
  ['*', '$x.$.{a}.{{}}.*x.{{left(1,1)}}x', 'a'],
  ['*', '{{partition(10,1)}}', ...WORDS],
  ['*.*', '{{partition(100,1,2)}}.{{partition(100,2,1)}}', 'a.b', 'ab.c', 'a.bc', 'é.日本'],
  ['*.*', '{{partition(7,0)}}.{{Partition( 5, 1)}}.{{partition(-3,2)}}', 'a.b'],
  ['*', '{{split(1,-)}}', ...WORDS],
  ['*', '{{split(1,)}}.{{split(1, b)}}', ...WORDS],
  ['*', '{{splitfromleft(1,2)}}', ...WORDS],
  ['*', '{{SplitFromRight(1,2)}}', ...WORDS],
  ['*', '{{slicefromleft(1,2)}}', ...WORDS],
  ['*', '{{sliceFromRight(1,2)}}', ...WORDS],
  ['*', '{{slicefromright(1,0)}}.{{splitfromleft(1,-1)}}', 'abc'],
]

/**
 * Mappings that nats-server 2.10 does not support. It crashes when it maps a message to 0
 * partitions. Partitions of a source without wildcards are not tested, because the result of the
 * server depends on the previous message.
 */
const NEW_MAPPINGS: Mapping[] = [
  ['*', '{{partition(0,1)}}', 'a'],
  ['*', '{{left(1,2)}}.{{right(1,2)}}.{{left(1,0)}}', ...WORDS],
  ['*.*', '{{partition(100)}}', 'a.b', 'ab.c'],
  ['a.>', '{{partition(100)}}.>', 'a.b', 'a.b.c'],
  ['*', '{{random(1)}}.{{random(0)}}', 'a'],
]

const REFUSED: [source: string, destination: string][] = [
  ['a.*', 'b.{{bogus(1)}}'],
  ['a.*', 'b.{{WILDCARD(1)}}'],
  ['a.*', 'b.{{wildcard 1}}'],
  ['a.*', 'b.{{wildcard()}}'],
  ['a.*', 'b.{{wildcard(1,2)}}'],
  ['a.*', 'b.{{wildcard(x)}}'],
  ['a.*', 'b.{{wildcard(2)}}'],
  ['a.*', 'b.$2'],
  ['a', 'b.$1'],
  ['a.>', 'b.{{wildcard(1)}}.>'],
  ['a.*', 'b.{{wildcard(1)}}{{wildcard(1)}}'],
  ['a.*.*', 'b.{{partition(3,1,3)}}'],
  ['a.*', 'b.{{partition(x,1)}}'],
  ['a.*', 'b.{{partition(3,)}}'],
  ['a.*', 'b.{{split(1)}}'],
  ['a.*', 'b.{{split(1,a b)}}'],
  ['a.*', 'b.{{split(1,-,-)}}'],
  ['a.*', 'b.{{splitfromleft(1,x)}}'],
  ['a.*', 'b.{{slicefromright(2,1)}}'],
]

/** Mappings that the server also refuses, but with other messages. */
const BAD_SUBJECTS: [source: string, destination: string][] = [
  ['a.*', 'b.*'],
  ['a.*', 'b.>'],
  ['a.>', 'b'],
  ['a.>', 'b.>.c'],
  ['a', 'b..c'],
  ['a', 'b.'],
  ['a', 'b c'],
  ['a.*', '{{wildcard(1)}} c'],
]

test.each(['2.10', 'newest'] as const)(
  'subjects are mapped as nats-server %s does',
  async (version) => {
    const all = version === 'newest' ? [...MAPPINGS, ...NEW_MAPPINGS] : MAPPINGS
    // Each mapping has another first token, so that one server can have all of them.
    const own = all.map(([source, destination, ...subjects], i) => {
      return {
        source: `from${i}.${source}`,
        destination: `to.${destination}`,
        subjects: subjects.map((s) => `from${i}.${s}`),
      }
    })

    const mappings = own.map(
      ({source, destination}) => `${JSON.stringify(source)}: ${JSON.stringify(destination)}`,
    )
    const {url} = await startServer({version, config: `mappings {\n${mappings.join('\n')}\n}`})
    const client = await connectTo(url)
    const inbox = await client.listen('>')
    await client.publish(
      ...own.flatMap(({subjects}) => subjects.map((subject) => ({subject, data: subject}))),
    )

    const mapped = own.flatMap(({source, destination, subjects}) => {
      const map = subjectMapping(source, destination)
      return subjects.map((subject) => `${subject} -> ${map(subject) ?? subject}`)
    })
    expect(mapped).toEqual(
      inbox.messages.map((message) => `${message.string()} -> ${message.subject}`),
    )
  },
)

test.each(['2.10', 'newest'] as const)(
  'mappings that nats-server %s refuses are refused with its messages',
  async (version) => {
    const all = [...REFUSED, ...BAD_SUBJECTS]
    const file = join(temporaryFolder(), 'server.conf')
    const accounts = all.map(([source, destination], i) => {
      return `A${i} { mappings { ${JSON.stringify(source)}: ${JSON.stringify(destination)} } }`
    })
    writeFileSync(file, `accounts {\n${accounts.join('\n')}\n}`)
    const {stderr} = spawnSync(installedServer(version), ['-t', '-c', file], {
      encoding: 'utf8',
    })

    for (const [i, [source, destination]] of all.entries()) {
      const reason = new RegExp(`:${i + 2}:\\d+: .*?(invalid .*)`).exec(stderr)?.[1]
      expect(reason, `${source} to ${destination}`).toBeDefined()
      const words = i < REFUSED.length ? reason! : 'invalid mapping destination: '
      expect(() => subjectMapping(source, destination)).toThrow(words)
    }
  },
)

test('random numbers are below their limit, and each of them occurs', () => {
  const map = subjectMapping('a', '{{random(3)}}')
  const seen = new Set(Array.from({length: 1000}, () => map('a')))
  expect([...seen].sort()).toEqual(['0', '1', '2'])
})
