import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {connect} from '@nats-io/transport-node'
import {describe, expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import type {Running} from '#support/run/cli.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const api = new JetStreamApi(await connectAsCommand(url), {timeout: 5000})
const description = 'a long description of what this stream is for, and for whom'
for (const name of ['ORIGIN', 'OTHER', 'KV_HIDDEN']) {
  await api.request(`STREAM.CREATE.${name}`, {name, subjects: [name], description})
}

const terminal = (line: string, options: {cols?: number; rows?: number} = {}) =>
  nats.inTerminal(line.split(' '), {...options, env: {NATS_URL: url}})

const ENTER = '\r'
const DOWN = '\u001b[B'

/** Answers questions in their order: waits for each, then types. */
async function answer(
  running: Running,
  answers: [question: string, keys: string][],
): Promise<void> {
  let from = 0
  for (const [question, keys] of answers) {
    await running.waitFor('stdout', (text) => text.indexOf(question, from) >= 0)
    from = running.stdout().indexOf(question, from) + question.length
    running.write(keys)
  }
}

test('stream edit without flags opens the editor at a terminal, and vi if none is set', async () => {
  const bin = temporaryFolder()
  writeFileSync(
    join(bin, 'vi'),
    '#!/bin/sh\nsed -i.old "s/^description:.*/description: by vi/" "$1"\n',
    {mode: 0o755},
  )

  const running = nats.inTerminal('stream edit OTHER', {
    env: {NATS_URL: url, PATH: `${bin}:${process.env.PATH}`},
  })
  await answer(running, [['Really edit Stream OTHER?', `y${ENTER}`]])
  expect((await running.done).code).toBe(0)
  expect((await nats.json('stream info OTHER')).config.description).toBe('by vi')

  // With a flag, or without a terminal, the editor is not opened.
  expect(
    (await nats.shownInTerminal('stream edit OTHER --dry-run', {env: {NATS_URL: url}})).stdout,
  ).toContain('No diff')
  expect((await nats('stream edit OTHER')).stdout).toBe('No difference in configuration\n')
})

test('a prompt takes a number as the tables print it', async () => {
  const given =
    '--subjects thousand --storage file --replicas 1 --retention limits --discard old --max-age 1h --max-msgs-per-subject=-1 --max-bytes=-1 --max-msg-size=-1 --dupe-window 1m --no-allow-rollup --no-deny-delete --no-deny-purge'
  const running = terminal(`stream add THOUSAND ${given}`)
  await answer(running, [['Messages Limit', `1,000${ENTER}`]])
  expect((await running.done).code).toBe(0)
  expect((await nats.json('stream info THOUSAND')).config.max_msgs).toBe(1000)
})

test('Up on the first name of a picker stays there', async () => {
  const [first] = await nats.json('stream ls --names')
  const running = terminal('stream info')
  await answer(running, [['type to filter', `\u001b[A${ENTER}`]])
  expect((await running.done).stdout).toContain(`Information for Stream ${first}`)
})

describe('answers are checked at once', () => {
  const LIMITS =
    '--retention limits --discard old --max-msgs=-1 --max-msgs-per-subject=-1 --max-bytes=-1 --max-msg-size=-1 --no-allow-rollup --no-deny-delete --no-deny-purge'

  test('a taken subject in a flag is refused before any question', async () => {
    const {code, stdout} = await terminal('stream add LATE --subjects ORIGIN').done
    expect(stdout).toContain('already stored by stream ORIGIN')
    expect(code).toBe((await nats('stream add LATE --subjects ORIGIN --defaults')).code)
  })

  test('a question about a stream is repeated, and a failure prints the command', async () => {
    const running = terminal(`stream add LATE --storage file --max-age 1m ${LIMITS}`)
    await answer(running, [
      ['Subjects', `ORIGIN${ENTER}`],
      ['already stored by stream ORIGIN', ''],
      ['Subjects', `late*${ENTER}`],
      ['did you mean "late.>"', ''],
      ['Subjects', `late${ENTER}`],
      ['Replication', `3${ENTER}`],
      ['repeat this one to keep it', ''],
      ['Replication', `3${ENTER}`],
      ['Duplicate tracking', `1h${ENTER}`],
      ['larger then max age', ''],
      ['Duplicate tracking', ENTER],
    ])
    const {code, stdout} = await running.done
    expect(stdout).toContain(
      'nats stream add LATE --max-age 1m --subjects late --replicas 3 --defaults',
    )
    expect(stdout).not.toContain('was created')
    expect(code).toBe(1)
  })

  test('a question about a consumer is repeated', async () => {
    const {nats} = await startServer({jetstream: true})
    await nats.each([
      'stream add Q --subjects q.* --retention work',
      'consumer add Q A --pull --filter q.a',
    ])
    const running = nats.inTerminal(
      'consumer add Q B --ack explicit --replay instant --max-pending 5 --no-headers-only --max-deliver 3 --backoff none',
    )
    await answer(running, [
      ['Delivery target', `q.out${ENTER}`],
      ['forms a cycle', ''],
      ['Delivery target', ENTER],
      ['Start policy', `new${ENTER}`],
      ['must be deliver all', ''],
      ['Start policy', ENTER],
      ['Filter Stream', ENTER],
      ['not unique', ''],
      ['Filter Stream', `q.b${ENTER}`],
    ])
    expect((await running.done).stdout).toMatch(/Consumer Q > B was created\r\n$/)
  })
})

describe('stream add at a terminal', () => {
  test('reports a name in use before it asks for settings', async () => {
    const given = await terminal('stream add ORIGIN').done
    expect(given.stdout).toContain('stream name already in use: ORIGIN')
    expect(given.stdout).not.toContain('Subjects')
    expect(given.code).toBe(8)

    const typed = terminal('stream add')
    await answer(typed, [['Stream Name', `ORIGIN${ENTER}`]])
    expect(await typed.done).toMatchObject({
      code: 8,
      stdout: expect.stringContaining('already in use: ORIGIN'),
    })
  })

  test('asks for all settings in the same order as the Go client', async () => {
    const running = terminal('stream add')
    await answer(running, [
      ['? for help', ''],
      ['Stream Name', ENTER],
      ['a name must not contain spaces', `WIZ${ENTER}`],
      ['Subjects', `wiz.>,wiz2${ENTER}`],
      ['Storage', DOWN + ENTER],
      ['Replication', ENTER],
      ['Retention Policy', DOWN + ENTER],
      ['Discard Policy', ENTER],
      ['Stream Messages Limit, -1 for no limit', `?${ENTER}`],
      ['--max-msgs: Maximum number of messages (-1 for no limit)', ''],
      ['Stream Messages Limit, -1 for no limit', `abc${ENTER}`],
      ['not a whole number', `\b\b\b10${ENTER}`],
      ['Per Subject Messages Limit', `5${ENTER}`],
      ['Total Stream Size', `1GB${ENTER}`],
      ['Maximum Age', `1m${ENTER}`],
      ['Max Message Size', `1KB${ENTER}`],
      ['Duplicate tracking time window', ENTER],
      ['Allow message Roll-ups', `?${ENTER}`],
      ['--allow-rollup: Allow roll-ups', ''],
      ['Allow message Roll-ups', `y${ENTER}`],
      ['Allow message deletion', `?${ENTER}`],
      ['"no" sets --deny-delete, which cannot be undone', ''],
      ['Allow message deletion', `n${ENTER}`],
      ['Allow purging subjects or the entire stream', `?${ENTER}`],
      ['"no" sets --deny-purge, which cannot be undone', ''],
      ['Allow purging subjects or the entire stream', ENTER],
    ])

    const {stdout, code} = await running.done
    expect(code).toBe(0)
    expect(stdout).toContain('Stream WIZ was created')
    const {config} = await nats.json('stream info WIZ')

    expect(config).toMatchObject({
      subjects: ['wiz.>', 'wiz2'],
      storage: 'memory',
      retention: 'interest',
      discard: 'old',
      max_msgs: 10,
      max_msgs_per_subject: 5,
      max_bytes: 1_073_741_824,
      max_age: 60_000_000_000,
      max_msg_size: 1024,
      duplicate_window: 60_000_000_000,
      allow_rollup_hdrs: true,
      deny_delete: true,
      deny_purge: false,
    })

    const [, command] = /Equivalent command:\r\nnats (.*)\r\n.* was created\r\n$/.exec(stdout)!
    expect(command).toBe(
      "stream add WIZ --subjects 'wiz.>,wiz2' --storage memory --retention interest --max-msgs 10 --max-msgs-per-subject 5 \
--max-bytes 1073741824 --max-age 1m --max-msg-size 1024 --allow-rollup --deny-delete --defaults",
    )
    await nats('stream rm WIZ --force')
    expect((await nats.json(command!)).config).toEqual(config)
  })

  test('needs no server for a draft', async () => {
    const flags =
      '--storage file --replicas 1 --retention limits --discard old --max-msgs=-1 --max-msgs-per-subject=-1'
    const more =
      '--max-age=-1 --max-msg-size=-1 --dupe-window 2m --no-allow-rollup --no-deny-delete --no-deny-purge'
    const line = `stream add DRAFT --subjects draft ${flags} ${more} --validate`
    const running = nats.inTerminal(line, {env: {NATS_URL: NOWHERE}})
    await answer(running, [['Total Stream Size', `1GB${ENTER}`]])
    expect(await running.done).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('"max_bytes": 1073741824'),
    })
  })

  test('asks about the mirror, but not about settings given as flags', async () => {
    const flags =
      '--storage file --replicas 1 --retention limits --discard old --max-msgs=-1 --max-bytes=-1 --max-age=-1'
    const running = terminal(
      `stream add MIR --mirror ORIGIN ${flags} --max-msg-size=-1 --no-allow-rollup --no-deny-delete --no-deny-purge`,
    )

    await answer(running, [
      ['Configure a custom durable consumer', ENTER],
      ['Adjust mirror start', `y${ENTER}`],
      ['Mirror Start Sequence', ENTER],
      ['Mirror Start Time', `2026:01:02 03:04:05${ENTER}`],
      ['Adjust mirror filter and transform', `y${ENTER}`],
      ['Filter mirror by subject (hit enter to finish)', `ORIGIN${ENTER}`],
      ['Subject transform destination', `moved${ENTER}`],
      ['Filter mirror by subject (hit enter to finish)', ENTER],
      ['Import mirror from a different JetStream domain', ENTER],
      ['Import mirror from a different account', ENTER],
    ])

    const stdout = expect.stringContaining(`nats stream add MIR --mirror '{"name":"ORIGIN",`)
    expect(await running.done).toMatchObject({code: 0, stdout})
    const {config} = await nats.json('stream info MIR')
    expect(config.mirror).toEqual({
      name: 'ORIGIN',
      opt_start_time: '2026-01-02T03:04:05Z',
      subject_transforms: [{src: 'ORIGIN', dest: 'moved'}],
    })
    expect(config).not.toHaveProperty('duplicate_window')
  })

  test('creates nothing after Ctrl+C', async () => {
    const running = terminal('stream add LEFT --subjects left')
    await answer(running, [['Storage', '\u0003']])
    expect((await running.done).code).toBe(130)
    expect(await nats.json('stream ls')).not.toContain('LEFT')
  })
})

describe('stream commands at a terminal', () => {
  test('offer a list without the streams of buckets if no stream is named', async () => {
    const running = terminal('stream info')
    await answer(running, [['Select a Stream', DOWN + ENTER]])
    const {stdout} = await running.done
    expect(stdout).not.toContain('KV_HIDDEN')
    expect(stdout).toMatch(/Information for Stream (OTHER|ORIGIN|MIR)/)
  })

  test('end at Escape in a list', async () => {
    const running = terminal('stream info')
    await answer(running, [['ORIGIN', '\u001b']])
    expect((await running.done).code).toBe(130)
  })

  test('delete nothing at Escape in a confirmation', async () => {
    const running = terminal('stream rm OTHER')
    await answer(running, [['Really delete', '\u001b']])
    expect((await running.done).code).toBe(130)
    expect(await nats.json('stream ls')).toContain('OTHER')
  })

  test.each([
    ['Escape', '\u001b'],
    ['Ctrl+C', '\u0003'],
  ])('name the file with a faulty edit after %s', async (_, key) => {
    const env = {NATS_URL: url, EDITOR: 'echo "[faulty" >', TMPDIR: temporaryFolder()}
    const running = nats.inTerminal('stream edit OTHER', {env})
    await answer(running, [['Edit again?', key]])
    const {code, stdout} = await running.done
    expect(code).toBe(130)
    const [, path] = /the edited text is kept in (.+)/.exec(stdout) ?? []
    expect(readFileSync(path!, 'utf8')).toBe('[faulty\n')
  })

  test('offer a list only if no stream is named', async () => {
    const running = terminal('stream state --all')
    await answer(running, [['KV_HIDDEN', 'KV_']])

    // Wait until the most recent list shows only the streams that match the typed text.
    await running.waitFor('stdout', (text) =>
      /KV_HIDDEN(?!.*MIR)/s.test(text.slice(text.lastIndexOf('Select a Stream'))),
    )
    running.write(ENTER)
    expect((await running.done).stdout).toContain('State for Stream KV_HIDDEN')

    for (const line of [
      'stream info NOSUCH',
      'stream info NOSUCH --no-select',
      'stream rm NOSUCH --force',
    ]) {
      const refused = await terminal(line).done
      expect(refused).toMatchObject({
        code: 3,
        stdout: expect.stringContaining('stream not found (10059)'),
      })
    }
  })

  test('delete no stream without confirmation', async () => {
    const running = terminal('stream rm OTHER')
    await answer(running, [['Really delete Stream OTHER with ', ENTER]])
    const {stdout, code} = await running.done
    expect(code).toBe(1)
    expect(stdout).toContain('aborted, nothing changed')
    expect(await nats.json('stream ls')).toContain('OTHER')
  })
})

describe('on a terminal', () => {
  const widest = (text: string) =>
    Math.max(...text.split(/\r?\n/).map((line) => line.replace(/\u001b\[[\d;]*m/g, '').length))

  test.each(['stream ls', 'stream report'])('%s fits 80 columns, and uses 120', async (line) => {
    const narrow = await terminal(line, {cols: 80}).done
    expect(widest(narrow.stdout)).toBeLessThanOrEqual(80)
    expect(narrow.stdout).toContain('│ ORIGIN ')
    const wide = await terminal(line, {cols: 120}).done
    expect(widest(wide.stdout)).toBeGreaterThan(80)
    expect(widest(wide.stdout)).toBeLessThanOrEqual(120)
  })

  test('text of other users cannot control the terminal', async () => {
    const add = [
      'stream',
      'add',
      'EVIL',
      '--subjects',
      'evil',
      '--description',
      'a\u001b[2Jb\nc',
      '--defaults',
    ]

    const options = {env: {NATS_URL: url}}
    expect((await nats(add, options)).stdout).toContain(
      'Description: a\u001b[2Jb\n                               c\n',
    )

    for (const line of ['stream info EVIL', 'stream ls']) {
      const {stdout} = await terminal(line).done
      expect(stdout).toContain('a␛[2Jb')
      expect(stdout).not.toContain('\u001b[2J')
    }
  })

  test('stream graph draws message rates until it is interrupted', async () => {
    const running = terminal('stream graph ORIGIN', {cols: 100, rows: 40})
    await running.waitFor('stdout', /Stream Statistics for ORIGIN[\s\S]*Messages stored \/ second/)
    const connection = await connect({servers: url})
    for (let i = 0; i < 50; i++) connection.publish('ORIGIN', 'x')
    await connection.drain()
    await running.waitFor('stdout', /50\.00 ┤/)
    running.write('\u0003')
    expect((await running.done).code).toBe(130)
  })
})
