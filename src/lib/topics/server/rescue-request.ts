import {createInbox} from '@nats-io/nats-core'
import {toJson, tryJson} from '#core/base/json.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ALL_STREAMS, type Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {NO_ANSWER} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {ResponseWait} from '#core/wire/wait.ts'

const RESPONSE = {server: '', prev_quorum: 0, new_quorum: 0, error: {description: '', err_code: 0}}

/** Has either the quorums or an error. */
export type RescueResponse = {
  server: string
  prev_quorum?: number
  new_quorum?: number
  error?: string
}

/**
 * Lowers the quorum of the meta group. Each server applies it, and responds, for itself.
 *
 * @param names the servers that should respond
 */
export async function requestRescue(
  api: JetStreamApi,
  {names, quorum}: {names: string[]; quorum: number},
  announcement: Announcement,
): Promise<RescueResponse[]> {
  announcement.check(ALL_STREAMS)

  const {connection} = api
  const reply = createInbox(inboxPrefix(connection))
  const subscription = connection.subscribe(reply)
  const responses = new Map<string, RescueResponse>()
  const collect = async () => {
    for await (const message of subscription) {
      const response = readResponse(message.string())
      responses.set(response.server, response)
      if (names.every((name) => responses.has(name))) return
    }
  }

  try {
    connection.publish(`${api.prefix}.META.RESCUE`, toJson({quorum_needed: quorum}), {reply})
    // A missing permission is reported before the flush ends.
    await connection.flush()
    await new ResponseWait(connection).within(api.timeout, collect())
  } finally {
    subscription.unsubscribe()
  }
  return names.map((server) => responses.get(server) ?? {server, error: NO_ANSWER})
}

function readResponse(text: string): RescueResponse {
  const {server, prev_quorum, new_quorum, error} = fitToModel(tryJson(text), RESPONSE)
  if (error.description) return {server, error: `${error.description} (${error.err_code})`}
  return {server, prev_quorum, new_quorum}
}
