import {quote} from '#core/base/text.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {listLocalSources, listTransforms, type Routes} from '#core/jetstream/loss/routes.ts'
import {applyTransform, reverseTransform} from '#core/jetstream/loss/transform.ts'
import {covers} from '#core/message/subject.ts'
import {refuse} from '../problems.ts'
import type {OriginalPosition} from './originals.ts'

/**
 * Finds the subject on which a message must be published, so that its stream stores it under the
 * same subject again. These differ if the stream or one of its sources has a transform.
 *
 * @param first where the message was stored first
 * @throws CliError if there is no such subject, or it is not known by which source the message came
 */
export function findPublishSubject(
  routes: Routes,
  original: OriginalPosition,
  first: OriginalPosition,
): string {
  const {config, subject} = original
  const isCopying = Boolean(config.mirror || config.sources?.length)
  if (!isCopying && !config.subject_transform) return subject

  // Publishing to the stream itself reaches fewer other consumers than publishing to its source.
  const direct = findDirectSubject(config, subject)
  if (direct !== undefined) return direct

  const arrives = (candidate: string) =>
    routes
      .find(candidate)
      .some((place) => place.stream.config.name === config.name && place.subject === subject)
  const candidates = new Set(
    traceSubjectBack(routes, first.config, first.subject, first.source?.stream).filter(arrives),
  )
  const [only] = candidates
  if (only !== undefined && candidates.size === 1) return only

  const cause = isCopying ? 'received it from a source or transform' : 'has a subject transform'
  throw refuse(
    `cannot determine the original subject of ${quote(subject)}, because stream ${config.name} ${cause}`,
    [
      ...routes.gaps,
      'use --subject to select the messages, and --to to set the subject to publish to',
    ].join('; '),
  )
}

/** The subjects that the transform of a stream turns into the given one, or leaves as that. */
function listIncoming({subject_transform: transform}: StreamConfig, subject: string): string[] {
  if (!transform) return [subject]
  const isUnchanged = (applyTransform(transform, subject) ?? subject) === subject
  return [isUnchanged ? subject : undefined, reverseTransform(transform, subject)].filter(
    (one) => one !== undefined,
  )
}

/** A subject that the stream itself listens on, and that it stores as `subject`. */
function findDirectSubject(config: StreamConfig, subject: string): string | undefined {
  return listIncoming(config, subject).find((one) =>
    config.subjects?.some((pattern) => covers(pattern, one)),
  )
}

/**
 * Lists the subjects on which a message may have been published, if a stream has it as `subject`.
 * Goes back through mirrors and sources, until it reaches streams that listen on such a subject.
 *
 * @param via the source that the message came from, if that is known
 * @param passed the streams on the way here, because sources can form a cycle
 */
function traceSubjectBack(
  routes: Routes,
  config: StreamConfig,
  subject: string,
  via?: string,
  passed: string[] = [],
): string[] {
  const direct = findDirectSubject(config, subject)
  if (direct !== undefined) return [direct]

  const found: string[] = []
  for (const source of listLocalSources(config)) {
    const from = routes.stream(source.name)?.config
    if (!from || passed.includes(from.name) || (via !== undefined && via !== from.name)) continue

    // The stream's transform is applied after that of the source, so it is reversed first.
    for (const transform of listTransforms(source)) {
      for (const incoming of listIncoming(config, subject)) {
        const inSource = reverseTransform(transform, incoming)
        if (inSource === undefined) continue
        found.push(...traceSubjectBack(routes, from, inSource, undefined, [...passed, config.name]))
      }
    }
  }

  return found
}
