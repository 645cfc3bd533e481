import {overlap} from '../../message/subject.ts'
import {listOrigins} from '../loss/origins.ts'
import type {StreamConfig} from '../streams.ts'
import {exceeds, toRefusal} from './refusal.ts'
import {INVALID_STREAM} from './stream-rules.ts'

/**
 * Checks the streams that a stream copies from, and those that they copy from.
 *
 * @throws ApiError if they allow larger messages, or lead back to the stream
 */
export async function checkOrigins(
  config: StreamConfig,
  findStream: (name: string) => Promise<StreamConfig | undefined>,
): Promise<void> {
  // A Map also iterates over the entries that are added meanwhile.
  const streams = new Map([[config.name, config]])
  for (const stream of streams.values()) {
    for (const {name, external, filter_subject: filter} of listOrigins(stream)) {
      if (external) continue

      const isOwnSubject = !filter || stream.subjects?.some((subject) => overlap(subject, filter))
      if (name === config.name && (stream.mirror || isOwnSubject)) {
        throw toRefusal(INVALID_STREAM, 'detected cycle')
      }

      const origin = streams.has(name) ? undefined : await findStream(name)
      if (origin) streams.set(name, origin)
      if (stream === config && exceeds(origin?.max_msg_size, config.max_msg_size)) {
        const description = `stream must have max message size >= that of ${name}`
        throw toRefusal(config.mirror ? 10030 : 10046, description)
      }
    }
  }
}
