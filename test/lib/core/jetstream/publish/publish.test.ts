import {describe, expect, test} from 'vitest'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {InFlight} from '#core/jetstream/publish/in-flight.ts'
import {readOutcome, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {Frame} from '#core/wire/scanner.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'
import {withSchedule} from '#topics/publish/flags.ts'
import {publishNeeds} from '#topics/publish/needs.ts'
import {Refusals} from '#topics/publish/refusals.ts'

function frame(headers: string, body: string): Frame {
  const result = new Frame()
  result.chunk = Buffer.from(headers + body)
  result.start = headers.length
  result.end = result.chunk.length
  return result
}

describe('readOutcome', () => {
  test('reads an acknowledgement', () => {
    const ack = {stream: 'S', seq: 7, duplicate: true, domain: 'hub'}
    expect(readOutcome(frame('', JSON.stringify(ack)))).toEqual({kind: 'stored', ack})
    expect(readOutcome(frame('', ''))).toEqual({kind: 'accepted'})
  })

  test.each([
    ['NATS/1.0 503\r\n\r\n', ''],
    ['', '{"error":{"code":503,"description":"raft: not leader"},"stream":"S","seq":0}'],
    ['', '{"error":{"code":503,"err_code":10008,"description":"temporarily unavailable"}}'],
    ['', '{"error":{"code":429,"err_code":10167,"description":"too many requests"}}'],
    [
      '',
      '{"error":{"code":429,"err_code":10210,"description":"atomic publish too many inflight"}}',
    ],
  ])('detects temporary errors: %j %j', (headers, body) => {
    expect(readOutcome(frame(headers, body)).kind).toBe('unavailable')
  })

  test.each([
    '{"error":{"code":409,"err_code":10158,"description":"in process"}}',
    '{"seq":0,"duplicate":true,"stream":"S"}',
  ])('does not treat a message in process as stored: %s', (body) => {
    expect(readOutcome(frame('', body))).toEqual({kind: 'pending'})
  })

  test.each([
    [
      '',
      '{"error":{"code":400,"err_code":10071,"description":"wrong last sequence: 9"}}',
      ExitCode.Conflict,
    ],
    [
      '',
      '{"error":{"code":503,"err_code":10077,"description":"maximum messages exceeded"}}',
      ExitCode.Failed,
    ],
    ['NATS/1.0 408 Timeout\r\n\r\n', '', ExitCode.Failed],
    ['', 'pong', ExitCode.Failed],
    ['', 'null', ExitCode.Failed],
    ['', '{"seq":1}', ExitCode.Failed],
  ])('detects permanent errors: %j %j', (headers, body, exitCode) => {
    expect(readOutcome(frame(headers, body))).toMatchObject({kind: 'refused', error: {exitCode}})
  })
})

describe('schedules', () => {
  const now = Date.parse('2030-01-01T00:00:00Z')
  const pattern = (flags: object) =>
    withSchedule([], {...flags, 'schedule-dest': 'out'}, now)[0]![1]

  test('have times and durations in the format of the server', () => {
    expect(withSchedule([['A', '1']], {}, now)).toEqual([['A', '1']])
    expect(pattern({'schedule-after': 90_000})).toBe('@at 2030-01-01T00:01:30Z')
    expect(pattern({'schedule-after': 1})).toBe('@at 2030-01-01T00:00:00.001Z')
    expect(pattern({'schedule-at': '2030-01-01T02:00:00+02:00'})).toBe('@at 2030-01-01T00:00:00Z')
    expect(pattern({'schedule-every': 1500})).toBe('@every 1.5s')
    expect(pattern({'schedule-every': 86_400_000})).toBe('@every 24h0m0s')
    expect(pattern({'schedule-cron': '0 0 * * * *'})).toBe('0 0 * * * *')
  })

  test('replace headers of the same name', () => {
    const given: [string, string][] = [
      ['Nats-Schedule', '@every 1h'],
      ['A', '1'],
      ['Nats-Schedule-Target', 'in'],
    ]

    expect(withSchedule(given, {'schedule-dest': 'out'}, now)).toEqual([
      ['Nats-Schedule', '@every 1h'],
      ['A', '1'],
      ['Nats-Schedule-Target', 'out'],
      ['Nats-Rollup', 'sub'],
    ])

    expect(
      withSchedule([...given, ['Nats-Rollup', 'all']], {'schedule-every': 60_000}, now),
    ).toEqual([
      ['A', '1'],
      ['Nats-Schedule-Target', 'in'],
      ['Nats-Rollup', 'all'],
      ['Nats-Schedule', '@every 1m0s'],
    ])
  })

  test('need servers that support them', () => {
    const versions = (flags: object) =>
      publishNeeds({...flags, 'schedule-dest': 'out'}, []).map(({version}) => version)
    expect(versions({'schedule-after': 1})).toEqual(['2.12.0'])
    expect(versions({'schedule-every': 1000, 'schedule-source': 'x'})).toEqual(['2.14.0', '2.14.0'])
    expect(publishNeeds({atomic: true}, [['Nats-TTL', '5m']]).map(({version}) => version)).toEqual([
      '2.12.0',
      '2.11.0',
    ])
  })
})

describe('Refusals', () => {
  const full = new CliError('it is full')
  const wrong = new CliError('wrong sequence', {exitCode: ExitCode.Conflict})

  test('lists lines by reason, as ranges', () => {
    const refusals = new Refusals('line')
    for (const at of [7, 3, 4, 5, 1002, 1001]) refusals.add(at, full)
    refusals.add(6, wrong)

    for (const at of [8, 9]) {
      refusals.add(at, new UnknownOutcomeError('no answer', ExitCode.Timeout))
    }

    expect(refusals.describeByReason()).toEqual([
      'Not stored: lines 3-5, 7, 1,001-1,002: it is full',
      'Not stored: line 6: wrong sequence',
      'May or may not be stored: lines 8-9: no answer',
    ])
    expect(refusals.createSummaryError(1).message).toBe(
      '9 of 10 lines not stored or not confirmed (2 unconfirmed)',
    )
    expect(refusals.first).toEqual({number: 3, error: full})
  })

  test('returns an error for the cause, or for a partial failure', () => {
    const refusals = new Refusals('line')
    refusals.add(2, full)
    expect(refusals.createStoppedError(0)).toMatchObject({
      message: 'line 2: it is full',
      exitCode: ExitCode.Failed,
    })
    expect(refusals.createStoppedError(1)).toMatchObject({exitCode: ExitCode.Partial})
    expect(refusals.createSummaryError(2)).toMatchObject({
      message: '1 of 3 lines not stored',
      exitCode: ExitCode.Partial,
    })

    const other = new Refusals(undefined)
    other.add(1, wrong)
    expect(other.createStoppedError(1)).toMatchObject({
      message: 'wrong sequence',
      exitCode: ExitCode.Conflict,
    })
  })
})

const connection = await connectAsCommand((await startServer()).url)

describe('InFlight', () => {
  const flights = new InFlight(connection)
  const [first, second, third] = [1, 2, 3].map((i) => {
    return flights.add({subject: `s.${i}`, data: Buffer.alloc(10)}, undefined)
  })

  test('finds messages that wait too long for their acknowledgement', async () => {
    expect([...flights.listOverdue(1000)]).toEqual([])
    for (const flight of flights) flight.lastSent -= 2000

    // The wait of a message counts from the moment when it became the oldest one, which was just
    // now.
    expect([...flights.listOverdue(1000)]).toEqual([])
    await expect.poll(() => [...flights.listOverdue(1)]).toEqual([first, second, third])
    flights.lastStoredNumber = 2
    expect([...flights.listOverdue(1)]).toEqual([first, second])
  })

  test('is full with many messages, or with large ones', () => {
    expect([flights.full, flights.hasRoomForMany, flights.size]).toEqual([false, true, 3])
    const large = flights.add({subject: 's', data: Buffer.alloc(4 * 1024 * 1024)}, undefined)
    expect([flights.full, flights.hasRoomForMany]).toEqual([true, false])
    flights.hold(large, {})
    expect(flights.heldCount).toBe(1)
    flights.remove(large)
    expect([flights.full, flights.hasRoomForMany, flights.heldCount]).toEqual([false, true, 0])
  })
})
