const KBIT = 1000
const MBIT = 1000 * KBIT

/** Bits per second from the server and to it, and the milliseconds of a round trip. */
export type Link = {down: number; up: number; rtt: number}
export type Direction = 'down' | 'up'

const LINKS = {
  '256 kbit/s, 700 ms': {down: 256 * KBIT, up: 256 * KBIT, rtt: 700},
  '1 Mbit/s, 100 ms': {down: MBIT, up: MBIT, rtt: 100},
  '4 Mbit/s, 20 ms': {down: 4 * MBIT, up: 4 * MBIT, rtt: 20},
  '16 Mbit/s down, 256 kbit/s up, 600 ms': {down: 16 * MBIT, up: 256 * KBIT, rtt: 600},
  '256 kbit/s down, 16 Mbit/s up, 60 ms': {down: 256 * KBIT, up: 16 * MBIT, rtt: 60},
  '100 Mbit/s, 700 ms': {down: 100 * MBIT, up: 100 * MBIT, rtt: 700},
} satisfies Record<string, Link>

/** A backlog takes eight timeouts to arrive, unless that needs more than the largest window. */
const BACKLOG_SECONDS = 40
const MAX_BACKLOG_BYTES = 20_000_000
/** A large message takes two timeouts, unless the server would refuse it. */
const LARGE_SECONDS = 10
const MAX_MESSAGE_BYTES = 1_000_000

/** A number of messages, and the bytes of each. */
export type Load = {count: number; size: number}

const backlog = (bytesPerSecond: number) =>
  Math.min(BACKLOG_SECONDS * bytesPerSecond, MAX_BACKLOG_BYTES)

const LOADS = {
  'small messages': () => ({count: 3000, size: 100}),
  'a backlog': (rate) => ({count: 200, size: backlog(rate) / 200}),
  'large messages': (rate) => {
    const size = Math.min(LARGE_SECONDS * rate, MAX_MESSAGE_BYTES)
    return {count: Math.ceil(backlog(rate) / size), size}
  },
} satisfies Record<string, (bytesPerSecond: number) => Load>

export type LoadName = keyof typeof LOADS

/** With `isCut`, the connection is lost in the middle. */
export type Case = {link: keyof typeof LINKS; load: LoadName; isCut?: boolean}

export const ALL_CASES: Case[] = (Object.keys(LINKS) as Case['link'][]).flatMap((link) => [
  ...(Object.keys(LOADS) as LoadName[]).map((load) => ({link, load})),
  {link, load: 'a backlog', isCut: true},
])

export const SAMPLE: Case[] = [
  {link: '1 Mbit/s, 100 ms', load: 'a backlog'},
  {link: '256 kbit/s, 700 ms', load: 'large messages'},
  {link: '256 kbit/s, 700 ms', load: 'a backlog', isCut: true},
]

export const describeCase = ({link, load, isCut}: Case): string =>
  `${load} at ${link}${isCut ? ', with a lost connection' : ''}`

/** The load is sized for the direction in which it travels. */
export function resolveCase({link: name, load}: Case, direction: Direction) {
  const link: Link = LINKS[name]
  return {link, load: LOADS[load](link[direction] / 8)}
}
