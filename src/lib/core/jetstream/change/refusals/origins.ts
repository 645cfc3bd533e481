import {overlap} from '#core/message/subject.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import type {StreamConfig} from '../../api/streams.ts'
import {listOrigins} from '../../loss/origins.ts'
import {exceeds, toRefusal} from '../refusal.ts'
import {INVALID_STREAM} from './stream-rules.ts'

/**
 * Checks the streams that a stream copies from, and those that they copy from.
 *
 * @throws ApiError if they allow larger messages, or lead to a stream for the second time, which
 *   servers call a cycle
 */
export async function checkOrigins(
  config: StreamConfig,
  findStream: (name: string) => Promise<StreamConfig | undefined>,
): Promise<void> {
  // The same breadth-first search as in the server. The loop also visits the streams that it
  // appends.
  const queue = [config]
  const visited = new Set<string>()
  for (const stream of queue) {
    visited.add(stream.name)
    const localOrigins = listOrigins(stream).filter(({external}) => !external)
    for (const {name, filter_subject: filter} of localOrigins) {
      // Streams may be sources of each other if the filter excludes the stream's own subjects,
      // because its messages then do not come back.
      const filterSelectsOwnSubjects =
        !filter || stream.subjects?.some((subject) => overlap(subject, filter))
      if (visited.has(name) && (stream.mirror || filterSelectsOwnSubjects)) {
        throw toRefusal(INVALID_STREAM, 'detected cycle')
      }

      const origin = visited.has(name) ? undefined : await findStream(name)
      if (origin) queue.push(origin)
      if (origin && stream === config) checkMessageSize(config, origin)
    }
  }
}

function checkMessageSize(config: StreamConfig, origin: StreamConfig): void {
  if (!exceeds(origin.max_msg_size, config.max_msg_size)) return
  throw toRefusal(
    config.mirror ? ErrorCode.MirrorMaxMessageSizeTooBig : ErrorCode.SourceMaxMessageSizeTooBig,
    `stream must have max message size >= that of ${origin.name}`,
  )
}
