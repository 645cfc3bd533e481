import {describe, expect, test} from 'vitest'
import {commands} from '#support/program/build.ts'
import {splitWords} from '#support/run/shell-words.ts'
import {translateOldForm} from '#topics/bench/commands/old-form.ts'

const globals = {
  server: {type: 'option' as const, char: 's'},
  timeout: {type: 'option' as const},
  trace: {type: 'boolean' as const},
}
const translate = (line: string, leading: string[] = []) =>
  translateOldForm(leading, splitWords(line), globals)

describe('the old form of bench', () => {
  test.each([
    // These lines are in the documentation.
    [
      'orders.bench --pub 4 --sub 4 --msgs 1000000 --size 128',
      'pubsub orders.bench --clients 4 --subscribers 4 --msgs 1000000 --size 128',
    ],
    ['foo --pub 1 --size 16 --msgs 10000000', 'pub foo --clients 1 --size 16 --msgs 10000000'],
    ['--pub=1 --size=16b --msgs=1e6 foo', 'pub foo --clients 1 --size 16b --msgs 1e6'],
    ['foo --sub 1 --size 16', 'sub foo --clients 1 --size 16'],
    ['foo --pub 0 --sub 2', 'sub foo --clients 2'],
    [
      'foo --pub 5 --sub 5 --no-progress --csv out.csv',
      'pubsub foo --clients 5 --subscribers 5 --csv out.csv --no-progress',
    ],
    [
      'foo --pub 1 --multisubject --multisubjectmax 1000 --pubsleep 1ms',
      'pub foo --clients 1 --multisubject --multisubjectmax 1000 --sleep 1ms',
    ],
    ['foo --sub 1 --multisubject', 'sub foo --clients 1 --multisubject'],
    ['foo --sub 2 --reply', 'service serve foo --clients 2'],
    ['foo --sub 2 --reply --msgs 100 --subsleep 1ms', 'service serve foo --clients 2 --sleep 1ms'],
    ['foo --pub 10 --request --msgs 1000', 'service request foo --clients 10 --msgs 1000'],
    ['foo --js --pub 1', 'js pub async foo --clients 1 --create'],
    [
      'foo --js --purge --pub 1 --pubbatch 256',
      'js pub async foo --clients 1 --create --purge --batch 256',
    ],
    ['foo --js --pub 1 --syncpub', 'js pub sync foo --clients 1 --create'],
    [
      'foo --js --pub 1 --storage memory --replicas 3 --maxbytes 1GB --dedup --dedupwindow 1m',
      'js pub async foo --clients 1 --create --storage memory --replicas 3 --maxbytes 1GB --dedup --dedupwindow 1m',
    ],
    ['foo --js --pub 1 --stream ORDERS', 'js pub async foo --clients 1 --stream ORDERS'],
    [
      'foo --js --pub 1 --stream benchstream',
      'js pub async foo --clients 1 --create --stream benchstream',
    ],
    ['foo --js --sub 4', 'js ordered --clients 4 --filter foo'],
    ['foo --js --sub 4 --multisubject', "js ordered --clients 4 --filter 'foo.*'"],
    ['foo --js --sub 4 --pull', 'js fetch --clients 4 --filter foo'],
    [
      'foo --js --sub 4 --pull --pullbatch 100 --consumer C --no-ack --subsleep 1ms --stream S',
      'js fetch --clients 4 --batch 100 --consumer C --sleep 1ms --stream S --acks none',
    ],
    [
      'foo --js --sub 4 --push --consumerbatch 100 --ack',
      'js consume --clients 4 --filter foo --batch 100 --acks explicit',
    ],
    [
      'foo --kv --pub 2 --bucket B --history 5 --storage memory',
      'kv put --clients 2 --bucket B --history 5 --storage memory',
    ],
    ['foo --kv --sub 2 --subsleep 1ms', 'kv get --clients 2 --sleep 1ms'],
    [
      'foo --js --pub 2 --sub 4 --msgs 1e6 --purge',
      "run '{stages: [{name: foo, jobs: [{kind: js pub async, subject: foo, clients: 2, create: true, msgs: 1e6, purge: true}, {kind: js ordered, clients: 4, filter: foo, msgs: 1e6}]}]}'",
    ],
    [
      'foo --kv --pub 2 --sub 4 --no-progress',
      "run '{stages: [{name: kv put, jobs: [{kind: kv put, clients: 2}]}, {name: kv get, jobs: [{kind: kv get, clients: 4}]}]}'",
    ],
    [
      "'foo.{a' --js --syncpub --pub 2 --sub 4 --pull",
      `run '{stages: [{name: "foo.{a", jobs: [{kind: js pub sync, subject: "foo.{a", clients: 2, create: true}, {kind: js fetch, clients: 4, filter: "foo.{a"}]}]}'`,
    ],
    ['foo --js --pub 1 --nodelete --nopurge', 'js pub async foo --clients 1 --create'],
    ['foo --pub 1 --no-js --purge --no-purge', 'pub foo --clients 1'],
    // Values stay as typed, also invalid ones.
    ['foo --pub many --msgs=-1', 'pub foo --clients many --msgs=-1'],
    ["foo --js --pub 1 --stream '' --purge", "js pub async foo --clients 1 --stream '' --purge"],
    [
      "foo --js --pub 1 --sub 1 --stream ''",
      `run '{stages: [{name: foo, jobs: [{kind: js pub async, subject: foo, clients: 1, stream: ""}, {kind: js ordered, clients: 1, filter: foo, stream: ""}]}]}'`,
    ],
    ["'a b' --pub 1", "pub 'a b' --clients 1"],
  ])('%s', (old, line) => {
    const {argv, notes} = translate(old)
    expect(notes).toEqual([`this form is deprecated; running: nats bench ${line}`])
    expect(argv.slice(argv.indexOf('bench'))).toEqual(['bench', ...splitWords(line)])

    // The translated command accepts all flags.
    const command = commands.findLast(({id}) => argv.join(':').startsWith(`${id}:`))
    const known = Object.values(command?.flags ?? {}).flatMap(({name}) => [
      `--${name}`,
      `--no-${name}`,
    ])

    if (command) {
      expect(known).toEqual(expect.arrayContaining(argv.filter((word) => /^--[a-z-]+$/.test(word))))
    }
  })

  test('passes global flags on without showing them', () => {
    const {argv, notes} = translate(
      'foo -s nats://u:p@h --pub 1 --trace -j --jstimeout 30s --timeout=2s',
      ['--server', 'x'],
    )

    expect(argv).toEqual([
      '--server',
      'x',
      'bench',
      'pub',
      'foo',
      '--clients',
      '1',
      '-s',
      'nats://u:p@h',
      '--trace',
      '-j',
      '--timeout=2s',
      '--timeout',
      '30s',
    ])
    expect(notes).toEqual(['this form is deprecated; running: nats bench pub foo --clients 1'])
  })

  test('increases a size that is too small for the number in each message', () => {
    expect(translate('foo --pub 1 --sub 1 --size 16').notes).toEqual([
      'this form is deprecated; running: nats bench pubsub foo --clients 1 --subscribers 1 --size 28',
      '--size is 28: each message contains its number',
    ])
    expect(translate('foo --pub 1 --size 16').notes).toHaveLength(1)
  })

  test('omits and reports flags without effect', () => {
    expect(translate('foo --sub 1 --js --replicas 3 --storage memory --pubbatch 5').notes).toEqual([
      'this form is deprecated; running: nats bench js ordered --clients 1 --filter foo',
      'ignored: --replicas, --storage, --pubbatch',
    ])
    expect(translate('foo --pub 1 --purge --pull').notes[1]).toBe('ignored: --purge, --pull')
    expect(translate('foo --pub 1 --js --stream S --replicas 3 --dedupwindow 1m').notes[1]).toBe(
      'ignored: --replicas, --dedupwindow',
    )
  })

  test.each([
    ['foo --js', 'no publishers or subscribers', 'give --pub 1, --sub 1 or both'],
    ['foo --request', 'no publishers or subscribers', 'give --pub 1'],
    ['--pub 1', 'the subject is missing', 'see: nats bench --help'],
    ['foo bar --pub 1', 'only one subject is allowed', 'see: nats bench --help'],
    ['foo --pub', '--pub needs a value', undefined],
    ['foo --pub 1 --js=on', '--js takes only =true or =false', undefined],
    [
      'foo --pub 1 --warmup 5',
      'unknown flag "--warmup" in the old form of bench',
      'see: nats bench --help',
    ],
    [
      'foo --pub 1 --mgs 5',
      'unknown flag "--mgs" in the old form of bench',
      'did you mean --msgs?',
    ],
    [
      'foo --js --pub 1 --sub 1 --csv out.csv',
      '--csv cannot be used with two benchmarks',
      'separately, or use --json',
    ],
    ['foo --pub 1 --js --kv', '--js and --kv cannot be combined', undefined],
    ['foo --sub 1 --js --pull --push', '--pull and --push cannot be combined', undefined],
    [
      'foo --pub 1 --request --js',
      '--request and --reply cannot be combined with --js or --kv',
      undefined,
    ],
    [
      'foo --pub 1 --sub 1 --request',
      'requesters and responders need separate commands',
      'nats bench service serve foo and nats bench service request foo',
    ],
    [
      'foo --pub 1 --request --reply',
      'requesters and responders need separate commands',
      'nats bench service serve foo',
    ],
    [
      'foo --pub 1 --reply',
      'requesters and responders need separate commands',
      'nats bench service serve foo',
    ],
    [
      'foo --pub 1 --js --retries 3',
      '--retries is no longer supported',
      'omit it: temporary failures',
    ],
    [
      'foo --sub 1 --subsleep 1s',
      '--subsleep is not supported for Core NATS subscribers',
      'nats bench js consume --sleep',
    ],
  ])('%s is refused', (line, message, hint) => {
    let error: {message: string; hint?: string; exitCode: number} | undefined
    try {
      translate(line)
    } catch (thrown) {
      error = thrown as typeof error
    }

    expect(error).toMatchObject({exitCode: 2, message: expect.stringContaining(message)})
    if (hint) expect(error!.hint).toContain(hint)
  })
})
