import {CliError} from '#core/base/errors.ts'
import {quoteForShell, shellLine} from '#core/base/text.ts'
import {covers} from '#core/message/subject.ts'
import {shortList} from '#core/output/human.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'
import type {JetStreamApi} from '../api/api.ts'
import {getOwnDomain} from '../api/domains.ts'
import {isName} from '../api/name.ts'
import {streamNames, streamSettings} from '../api/streams.ts'
import {findStreamBySubject} from '../publish/stream-lookup.ts'
import {inTime} from './failure.ts'

/** Why a message got no acknowledgement, if the streams of the account explain it. */
export async function explainMissingAck(api: JetStreamApi, subject: string) {
  const stream = await findStreamBySubject(api, subject, {probablyExists: true})
  const hasNoStream = stream instanceof CliError
  const mayHaveOtherDomains = api.isForeign || getOwnDomain(api)
  if (hasNoStream && mayHaveOtherDomains) {
    return `the message may be stored in another domain, although no stream of this one stores "${subject}"; check that before you publish it again, and raise --timeout`
  }
  if (hasNoStream) {
    return `no stream of this account stores "${subject}", but a subscriber has received the message; ${stream.hint}`
  }
  if (!stream?.config?.no_ack) return undefined

  const {name} = stream.config
  return `stream ${name} stores messages, but never acknowledges them; to change that: ${shellLine`nats stream edit ${name} --ack`}`
}

/** The stream whose name the user has given in place of a subject, in any case of letters. */
async function findNamedStream(api: JetStreamApi, subject: string): Promise<string | undefined> {
  // If stderr is discarded, nobody reads a hint, so it is not worth a request.
  if (!isName(subject) || isStderrDiscarded()) return undefined

  const names = (await inTime(streamNames(api.asOptional))) ?? []
  if (names.includes(subject)) return subject
  return names.find((name) => name.toLowerCase() === subject.toLowerCase())
}

/** The hint for a command that reads, if its subject is the name of a stream. */
export async function suggestStreamFlag(api: JetStreamApi, subject: string) {
  const stream = await findNamedStream(api, subject)
  return (
    stream &&
    `${stream} is a stream; to read it, replace the subject with --stream ${quoteForShell(stream)}`
  )
}

/** The hint for a subject that is the name of a stream, but that this stream does not store. */
export async function suggestStreamSubjects(api: JetStreamApi, subject: string) {
  const stream = await findNamedStream(api, subject)
  const info = stream && (await inTime(streamSettings(api.asOptional, stream)))
  if (!info) return undefined

  const subjects = info.config.subjects ?? []
  if (subjects.some((pattern) => covers(pattern, subject))) return undefined
  return subjects.length > 0
    ? `${stream} is a stream; use a subject that it stores: ${shortList(subjects).join(', ')}`
    : `${stream} is a stream without subjects; \`${shellLine`nats stream info ${stream}`}\` shows where its messages come from`
}
