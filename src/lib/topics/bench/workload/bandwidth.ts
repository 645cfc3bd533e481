// A run ends only when its queued data has crossed the link, the connection to the server. So a
// client queues only as much as the link can transfer before the time is up: its window. That needs
// an estimate of the bandwidth. A client assumes its part of 1 Mbit/s until it has measured more.
// For the first few round trips, it also assumes what --rate needs, up to 100 Mbit/s. On a link
// that is slower than assumed, a run ends late.

import {getLink} from '#core/wire/link.ts'
import {clock} from '../measure/clock.ts'
import type {BenchClient} from './client.ts'

type Direction = 'upload' | 'download'

const MIN_WINDOW_BYTES = 16 * 1024
const MAX_WINDOW_BYTES = 16 * 1024 * 1024
/** In bytes per millisecond: 1 Mbit/s. The clients assume that they share at least this. */
const ASSUMED_BANDWIDTH = 125
/**
 * To keep a link busy until the end of a run, the data for this time and for a few round trips may
 * be in flight.
 */
const RESERVE_MS = 200
const RESERVE_ROUND_TRIPS = 3
/** After this many round trips of a run, the speed of the link is known. */
const START_ROUND_TRIPS = 5
/**
 * How many round trips of data must be in flight to keep a rate. A consumer needs more than a
 * publisher, because it requests more only after half has arrived.
 */
const SCHEDULED_ROUND_TRIPS = {upload: 1.5, download: 3}
/** 100 Mbit/s. A --rate far above what the link carries must not delay the end of the run. */
const MAX_START_BANDWIDTH = 12_500
/** A shorter run counts as this long, because even a slow link lets a burst pass at once. */
const MIN_MEASURED_MS = 100

/** The bytes that may be in flight. Bandwidths are in bytes per millisecond. */
export function chooseWindow(client: BenchClient, direction: Direction): number {
  const {roundTrip, [direction]: linkMeter} = getLink(client.connection)
  const {tally, clients = 1, endsAt = Infinity} = client.run ?? {}
  const {bytes = 0, messages = 0, started = 0} = tally ?? {}
  const now = clock()
  // Both measurements only show what the link has carried, so the highest value is the best guess.
  const bandwidthOfRun = bytes / Math.max(MIN_MEASURED_MS, now - started)
  const bandwidth = Math.max(ASSUMED_BANDWIDTH / clients, linkMeter.rate, bandwidthOfRun)
  const timeLeft = Math.max(0, endsAt - now) + RESERVE_MS + RESERVE_ROUND_TRIPS * roundTrip

  // Near the end of a run, a pull request must still fit a message of the average size.
  const minBytes = MIN_WINDOW_BYTES + bytes / Math.max(1, messages)
  // Far from the end, the window is that of any other transfer. Very fast links need more, and get
  // the data of up to a second.
  const bytesPerSecond = 1000 * bandwidth
  const maxBytes = Math.max(linkMeter.size(roundTrip), Math.min(bytesPerSecond, MAX_WINDOW_BYTES))
  const measured = Math.min(Math.max(minBytes, bandwidth * timeLeft), maxBytes)
  return Math.floor(Math.max(measured, chooseStartWindow(client, direction)))
}

/**
 * The bytes in flight that --rate needs at the start of a run; 0 without a rate, and once the
 * bandwidth is known. Messages that waited for a growing window would count as late.
 */
export function chooseStartWindow({run, connection}: BenchClient, direction: Direction): number {
  const {roundTrip} = getLink(connection)
  if (!run?.scheduledBandwidth) return 0
  if (clock() - run.startsAt > RESERVE_MS + START_ROUND_TRIPS * roundTrip) return 0
  const bandwidth = Math.min(run.scheduledBandwidth, MAX_START_BANDWIDTH)
  const needed = bandwidth * SCHEDULED_ROUND_TRIPS[direction] * roundTrip
  return Math.min(needed, MAX_WINDOW_BYTES)
}

/**
 * How many more messages of `size` bytes fit into the window. If none does, it sends a PING, whose
 * PONG shows whether the messages wait for the link, or only for their answers.
 */
export function countSendable(client: BenchClient, size: number, unanswered: number): number {
  const link = getLink(client.connection)
  // A message has left the link once it is answered, or once a PONG has confirmed its bytes.
  const queued = Math.min(unanswered, Math.floor(link.unconfirmedBytes / size))
  const sendable = Math.ceil(chooseWindow(client, 'upload') / size) - queued
  if (sendable < 1 && !link.oldestPing) link.peer.ping()
  return sendable
}
