import {describe, expect, test} from 'vitest'
import {Attempts} from '#core/connection/attempts.ts'
import type {FailureKind} from '#core/connection/final-error.ts'
import {parseServers} from '#core/connection/settings/servers.ts'
import {generator} from '#support/random/random.ts'

const TIMEOUT = 5000
const ROUND_TRIP = 2
const KINDS = {closed: 'down', full: 'full', password: 'login', certificate: 'other'} as const

/** What an address does with an attempt. */
type Behaviour = 'accepts' | 'silent' | keyof typeof KINDS

/** A client whose attempts take simulated time. Hosts are names such as `lb` and `a`. */
function simulate(given: string[], advertised: string[] = [], options = {}) {
  const addresses = advertised.map((host) => `${host}:4222`)
  const world = {
    time: 0,
    /** The time that an address needs for its first response. */
    latency: (_host: string) => ROUND_TRIP,
    tried: [] as string[],
    reports: [] as string[],
    /** @returns the host that accepted, or undefined if none did until this time */
    connect,
    lose(isUnhealthy = false, listed = addresses) {
      world.tried = []
      attempts.lost(listed, isUnhealthy)
    },
    outage: undefined as number | undefined,
  }
  const {below} = generator(1)
  const attempts = new Attempts({
    servers: parseServers(given.join(','), '--server'),
    timeout: TIMEOUT,
    report: ({server, problem}) => world.reports.push(`${server}: ${problem}`),
    now: () => world.time,
    random: () => below(1000) / 1000,
    ...options,
  })

  function connect(behave: (host: string) => Behaviour, until = Infinity): string | undefined {
    while (world.time < until) {
      const {server, wait, responseTimeout} = attempts.next()
      const {host} = server
      const fail = (problem: string, kind: FailureKind) =>
        attempts.failed({server: host, problem, hint: '', exitCode: 5}, kind)
      world.time += wait
      world.tried.push(host)

      const behaviour = behave(host)
      if (behaviour === 'silent' || world.latency(host) > responseTimeout) {
        world.time += responseTimeout
        fail('silent', 'down')
        continue
      }

      world.time += world.latency(host)
      if (behaviour !== 'closed') attempts.receivedInfo(addresses)
      if (behaviour === 'accepts') {
        world.outage = attempts.connected()
        return host
      }
      fail(behaviour, KINDS[behaviour])
    }
  }
  return world
}

test('in a second outage, the advertised server of the last connection is tried in each round', () => {
  const world = connected(['a'], ['a', 'b'])
  world.lose()
  expect(world.connect((host) => (host === 'b' ? 'accepts' : 'closed'))).toBe('b')

  world.lose(false, [])
  const back = world.time + 60_000
  const behave = (host: string) => (host === 'b' && world.time > back ? 'accepts' : 'closed')
  expect(world.connect(behave, back + 5000)).toBe('b')
})

/** A client that has been connected to the first given host for an hour. */
function connected(given: string[], advertised: string[] = []) {
  const client = simulate(given, advertised)
  client.connect(() => 'accepts')
  client.time += 3_600_000
  return client
}

const CLUSTER = ['a', 'b', 'c']

describe('the first connection', () => {
  test.each(['password', 'certificate', 'closed'] as const)(
    'tries only the given servers, once each: %s',
    (behaviour) => {
      const client = simulate(['x', 'y'], CLUSTER)
      expect(() => client.connect(() => behaviour)).toThrow(`x: ${behaviour}\n  y: ${behaviour}`)
      expect(client.tried).toEqual(['x', 'y'])
    },
  )

  test('leaves a full server for another one, but tries the given ones first', () => {
    const client = simulate(['a', 'y'], CLUSTER)
    const behaviours = {a: 'full', y: 'closed', b: 'silent', c: 'accepts'} as const
    expect(client.connect((host) => behaviours[host as 'a'])).toBe('c')
    expect(client.tried.slice(0, 2)).toEqual(['a', 'y'])
  })

  test.each(['silent', 'closed', 'full', 'password'] as const)(
    'has the error of the given server, within one timeout, if the others are: %s',
    (others) => {
      const client = simulate(['lb'], CLUSTER)
      expect(() => client.connect((host) => (host === 'lb' ? 'full' : others))).toThrow(
        /^cannot connect to lb: full$/,
      )
      expect(client.tried.toSorted()).toEqual([...CLUSTER, 'lb'])
      expect(client.time).toBeLessThanOrEqual(ROUND_TRIP + TIMEOUT)
    },
  )

  test('leaves each of many servers enough time on a slow link', () => {
    const client = simulate(['lb'], [...'abcdefghij'])
    client.latency = () => 1400
    expect(client.connect((host) => (host === 'lb' ? 'full' : 'accepts'))).toBeDefined()
  })

  test('stays with a server that is to be measured', () => {
    const client = simulate(['a'], CLUSTER, {onlyGiven: true})
    expect(() => client.connect((host) => (host === 'a' ? 'full' : 'accepts'))).toThrow('full')
  })
})

describe('a reconnect', () => {
  test('goes back to the given address at once', () => {
    const client = connected(['lb'], CLUSTER)
    client.lose()
    expect(client.connect(() => 'accepts')).toBe('lb')
    expect(client.outage).toBe(ROUND_TRIP)
  })

  test('prefers another given address to the lost one', () => {
    const client = connected(['a', 'b'], CLUSTER)
    client.lose()
    client.connect((host) => (host === 'c' ? 'accepts' : 'closed'))
    expect(client.tried).toEqual(['b', 'a', 'c'])
  })

  test('tries a server that hung or is shutting down last', () => {
    const client = connected(['a'], CLUSTER)
    client.lose(true)
    client.connect((host) => (host === 'a' ? 'accepts' : 'closed'))
    expect(client.tried).toEqual([expect.any(String), expect.any(String), 'a'])
    expect(client.outage).toBe(3 * ROUND_TRIP)
  })

  test('fails over without a pause, also twice in a row', () => {
    const client = connected(['a'], CLUSTER)
    const dead = ['a']
    for (const _ of [1, 2]) {
      client.lose()
      dead.push(client.connect((host) => (dead.includes(host) ? 'closed' : 'accepts'))!)
      expect(client.outage).toBe(2 * ROUND_TRIP)
    }
  })

  test('waits half a second for a given server that has vanished', () => {
    const client = connected(['a'], CLUSTER)
    client.lose()
    client.connect((host) => (host === 'a' ? 'silent' : 'accepts'))
    expect(client.outage).toBe(500 + ROUND_TRIP)
  })

  test.each([
    [300, 2000],
    [3000, 6000],
    [60_000, 60_000 + TIMEOUT + 1000],
  ])('ends a break of %i ms within %i ms if advertised addresses are silent', (length, limit) => {
    const client = connected(['lb'], [...'abcdefghi'])
    const end = client.time + length
    client.lose()
    client.connect((host) => {
      if (host !== 'lb') return 'silent'
      return client.time < end ? 'closed' : 'accepts'
    })
    expect(client.outage).toBeGreaterThan(length)
    expect(client.outage).toBeLessThan(limit)
  })

  test('reaches a server that needs almost the whole timeout', () => {
    const client = connected(['a'], ['b'])
    client.latency = (host) => (host === 'b' ? TIMEOUT - 100 : ROUND_TRIP)
    client.lose()
    expect(client.connect((host) => (host === 'b' ? 'accepts' : 'closed'))).toBe('b')
  })

  test.each([
    ['a given one', ['a', 'b'], []],
    ['one of the cluster that it is connected to directly', ['a'], ['a', 'b']],
  ])('fails over to a distant server at the first attempt: %s', (_, given, advertised) => {
    const client = connected(given, advertised)
    client.latency = (host) => (host === 'b' ? 2000 : ROUND_TRIP)
    client.lose()
    client.connect((host) => (host === 'b' ? 'accepts' : 'closed'))
    expect(client.outage).toBeLessThan(2100)
  })

  test('returns to a load balancer soon after a long outage, also with a long timeout', () => {
    const client = simulate(['lb'], CLUSTER, {timeout: 600_000})
    client.connect(() => 'accepts')
    const end = client.time + 60_000
    client.lose()
    client.connect((host) => {
      if (host !== 'lb') return 'silent'
      return client.time < end ? 'closed' : 'accepts'
    })
    expect(client.outage).toBeLessThan(60_000 + 7000)
  })

  test('gives the only server the whole timeout', () => {
    const client = connected(['a'])
    client.latency = () => TIMEOUT - 100
    client.lose()
    client.connect(() => 'accepts')
    expect(client.tried).toEqual(['a'])
  })

  test.each([0, 3, 50])(
    'goes on for ten minutes at a modest rate, with %i other servers',
    (count) => {
      const others = Array.from({length: count}, (_, i) => `n${i}`)
      const client = connected(['lb'], others)
      const end = client.time + 600_000
      client.lose()
      client.connect(() => (client.time < end ? 'certificate' : 'accepts'))
      expect(client.tried.length / 600).toBeGreaterThan(0.6)
      expect(client.tried.length / 600).toBeLessThan(4)
      expect(client.outage).toBeGreaterThanOrEqual(600_000)
      expect(client.reports).toEqual(['lb: certificate'])
    },
  )

  test('slows down if each connection is lost at once', () => {
    const client = connected(['lb'], CLUSTER)
    const start = client.time
    for (let i = 0; i < 100; i++) {
      client.lose()
      client.connect(() => 'accepts')
    }
    expect(client.time - start).toBeGreaterThan(95_000)
  })

  test('gives up when an address refuses the login again, but not at the first refusals', () => {
    const client = connected(['lb'], CLUSTER)
    const start = client.time
    client.lose()
    expect(() => client.connect(() => 'password')).toThrow('lost the connection to lb: password')
    expect(client.tried).toHaveLength(5)
    expect(client.time - start).toBeGreaterThanOrEqual(1000)
  })

  test('forgets a refused login after a successful one', () => {
    const client = connected(['a'])
    for (const _ of [1, 2, 3]) {
      client.lose()
      expect(client.connect(() => (client.tried.length === 1 ? 'password' : 'accepts'))).toBe('a')
    }
  })
})

describe('the reason of a failed reconnect', () => {
  test('is reported when it changes, and not for each address', () => {
    const client = connected(['lb'], CLUSTER)
    client.lose()
    for (const reason of ['certificate', 'full', 'certificate'] as const) {
      client.connect((host) => (host === 'lb' ? reason : 'closed'), client.time + 60_000)
    }
    expect(client.reports.map((report) => report.split(': ')[1])).toEqual([
      'certificate',
      'full',
      'certificate',
    ])
  })

  test('is not repeated if a load balancer alternates between two', () => {
    const client = connected(['lb'])
    client.lose()
    client.connect(() => (client.tried.length % 2 ? 'full' : 'certificate'), client.time + 60_000)
    expect(client.reports).toEqual(['lb: full', 'lb: certificate'])
  })

  test('is that of a given server, if all are down', () => {
    const client = connected(['lb'], CLUSTER)
    client.lose()
    client.connect((host) => (host === 'lb' ? 'closed' : 'silent'), client.time + 15_000)
    expect(client.reports).toEqual(['lb: closed'])
  })

  test('is not reported for a short restart', () => {
    const client = connected(['a'])
    const end = client.time + 8000
    client.lose()
    client.connect(() => (client.time < end ? 'closed' : 'accepts'))
    expect(client.reports).toEqual([])
  })
})
