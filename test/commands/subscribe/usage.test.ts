import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribe} from '#support/run/subscribing.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const OFFLINE = ['-s', NOWHERE]

testRefusals('sub', [
  [[], 'no subject given'],
  [[''], 'the argument SUBJECTS is empty'],
  [['a b'], 'subject "a b" contains whitespace'],
  [['a\tb'], 'subject "a\\tb" contains whitespace'],
  [['a..b'], 'subject "a..b" has an empty token'],
  [['.a'], 'subject ".a" has an empty token'],
  [['a.'], 'subject "a." has an empty token'],
  [['a.>.b'], 'subject "a.>.b" has > before its end'],
  [['ok', 'a..b'], 'subject "a..b" has an empty token'],
  [['a', '-I', 'b..c'], '--ignore-subject: "b..c" has an empty token'],
  [['a', '--queue', 'q r'], '--queue: "q r" must not contain whitespace'],
  [['a', '--inbox'], '--inbox and the subject "a" contradict each other'],
  [['a', '--count', 'abc'], '--count: "abc" is not a count'],
  [['a', '--count=-1'], '--count: "-1" is not a count'],
  [['a', '--wait', '1'], '--wait: "1" is not a duration'],
  [['a', '--report-top', '3'], '--report-top needs a report'],
  [['a', '--report-subjects', '--report-top', '0'], '--report-top must be at least 1'],
  [['a', '--no-such'], "unknown flag '--no-such'"],
  [['a', '--translate', 'tr "a'], '--translate: a quote is not closed'],
  [['a', '--graph'], '--graph needs a terminal'],
  [
    ['--stream', 'S', '--durable', 'C', '--direct'],
    'cannot use direct get when a durable name is supplied',
  ],
])

/** Flags for the output, with values. */
const FLAGS: Record<string, string[]> = {
  raw: ['--raw'],
  json: ['--json'],
  dump: ['--dump', '-'],
  'headers-only': ['--headers-only'],
  'subjects-only': ['--subjects-only'],
  timestamp: ['--timestamp'],
  'delta-time': ['--delta-time'],
  translate: ['--translate', 'tr a-z A-Z'],
  'match-replies': ['--match-replies'],
  'report-subjects': ['--report-subjects'],
  'report-subscriptions': ['--report-subscriptions'],
  graph: ['--graph'],
}

const stamp = /@ [A-Z][a-z]{2} [ \d]\d [\d:]{8}\.\d{6} Received/
const delta = /@ [\d.]+(s|ms|µs) Received/

/**
 * Pairs that work together, with output that shows the effect of both. All other pairs are refused.
 */
const TOGETHER: [string, string, RegExp][] = [
  ['raw', 'dump', /^\{"Subject":"SUBJECT".*\0$/],
  ['raw', 'translate', /^BODY\n/],
  ['raw', 'match-replies', /^body\nanswer\n$/],
  ['json', 'headers-only', /"headers":\{"H":\["v"\]\}(?!.*"data")/],
  ['json', 'subjects-only', /^(?!.*"(data|headers)").*"size":4/],
  ['json', 'timestamp', /"time":"\d{4}-/],
  ['json', 'delta-time', /"delta":\d+/],
  ['json', 'translate', /"data":"BODY"/],
  ['json', 'match-replies', /^.*"data":"body".*\n.*"data":"answer".*\n$/],
  ['json', 'report-subjects', /"total": \{/],
  ['json', 'report-subscriptions', /"total": \{/],
  ['dump', 'translate', /"Data":"Qk9EWQ=="/],
  ['dump', 'match-replies', /"Data":"Ym9keQ==".*\0.*"Data":"YW5zd2Vy".*\0$/],
  ['headers-only', 'timestamp', stamp],
  ['headers-only', 'delta-time', delta],
  ['headers-only', 'match-replies', /H: v\n\n\[#1\] Matched reply on "_INBOX.x"\n$/],
  ['subjects-only', 'timestamp', stamp],
  ['subjects-only', 'delta-time', delta],
  ['subjects-only', 'match-replies', /"_INBOX.x"\n\[#1\] Matched reply on "_INBOX.x"\n$/],
  ['timestamp', 'translate', /BODY\n/],
  ['timestamp', 'match-replies', stamp],
  ['delta-time', 'translate', /BODY\n/],
  ['delta-time', 'match-replies', delta],
  ['translate', 'match-replies', /BODY\n[\s\S]*ANSWER\n/],
]

const names = Object.keys(FLAGS)
const pairs = names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b] as const))
const outputFor = (a: string, b: string) => TOGETHER.find(([x, y]) => x === a && y === b)?.[2]

describe('two flags that contradict each other', () => {
  const refused = pairs.filter(([a, b]) => !outputFor(a, b))
  test.each(refused.map(([a, b]) => ({a, b})))(
    '--$a and --$b are refused, and the error names both',
    async ({a, b}) => {
      const {stdout, stderr, code} = await nats([
        'sub',
        'x',
        ...FLAGS[a]!,
        ...FLAGS[b]!,
        ...OFFLINE,
      ])
      expect(stderr).toMatch(/^nats: error: (--\S+) and (--\S+) contradict each other\n/)
      expect(stderr).toContain(`--${a} `)
      expect(stderr).toContain(`--${b} `)
      expect({stdout, code}).toEqual({stdout: '', code: 2})
    },
  )
})

describe('two flags that go together', () => {
  let server: TestServer
  let client: Client
  beforeAll(async () => {
    server = await startServer()
    client = await connectTo(server.url)
  })

  test.each(pairs.filter(([a, b]) => outputFor(a, b)))(
    '--%s and --%s both have their effect',
    async (a, b) => {
      const subject = `${a}-and-${b}`
      const running = await subscribe(server, [subject, ...FLAGS[a]!, ...FLAGS[b]!, '--count', '1'])
      await client.publish(
        {subject, data: 'body', reply: '_INBOX.x', headers: [['H', 'v']]},
        {subject: '_INBOX.x', data: 'answer'},
      )

      const {stdout, code} = await running.done
      expect(stdout).toMatch(new RegExp(outputFor(a, b)!.source.replace('SUBJECT', subject)))
      if (a === 'json') {
        expect(() =>
          stdout
            .trimEnd()
            .split(/\n(?=\{)/)
            .map((line) => JSON.parse(line)),
        ).not.toThrow()
      }

      expect(code).toBe(0)
    },
  )

  test.each(names.filter((name) => name !== 'graph'))(
    '--%s with --count ends after that number',
    async (name) => {
      const subject = `counted-${name}`
      const folder = temporaryFolder()
      const running = await subscribe(server, [subject, ...FLAGS[name]!, '--count', '2'], {
        cwd: folder,
      })
      const three = ['a', 'b', 'c'].map((data) => ({subject, data}))
      await client.publish(...three)

      const {stdout, code} = await running.done
      expect(stdout).not.toBe('')
      expect(stdout).not.toMatch(/^c$|#3|"data":"c"|"Data":"Yw=="|│ 3 /m)
      expect(code).toBe(0)
    },
  )
})

testRefusals('subscribe', [
  ['a --expect 0', '--expect'],
  ['a --expect 3 --count 2', '--count 2 must not be less than --expect 3'],
  ['a --stream S --durable D', 'both subjects and --durable'],
  ['--durable D', '--durable needs a stream'],
  ['--stream S --command true', '--command needs a consumer'],
  ['a --ack --backup folder', '--ack with --backup needs --durable'],
  ['a b --stream S --direct', '--direct can only read one subject'],
  ['--stream S --start-sequence 0', '--start-sequence'],
  ['--stream S --durable D --nak-delay 1s', '--nak-delay needs --command'],
  ['--stream S --durable D --command "echo {{Subject}}"', 'is not expanded'],
])
