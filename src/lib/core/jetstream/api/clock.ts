// The times of messages, pauses and schedules are those of the server. If an age or a delay counted
// from a wrong local clock, it would skip messages, or be over at once.
import {ifSuccessful} from '#core/base/if-successful.ts'
import {serverClock} from '#core/output/human.ts'
import type {JetStreamApi} from './api.ts'
import {streamSettings} from './streams.ts'

/**
 * The time by the clock of a stream's server, in milliseconds since the epoch. It is the local time
 * if the server does not say.
 *
 * @param recent a response of that server, which saves a request
 */
export async function readServerTime(
  api: JetStreamApi,
  stream: string,
  recent?: {ts?: string},
): Promise<number> {
  // The requests that follow report any error.
  return serverClock(recent ?? (await ifSuccessful(streamSettings(api.asOptional, stream))))
}
