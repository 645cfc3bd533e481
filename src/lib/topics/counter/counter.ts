import {CliError, ExitCode, NotFoundError, UsageError} from '#core/base/errors.ts'
import {type Integer, toInteger} from '#core/base/integers.ts'
import {isObject, tryJson} from '#core/base/json.ts'
import {toObject} from '#core/base/objects.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import {quote, quoteForShell, shellLine} from '#core/base/text.ts'
import {Args, textOrNoneFlag} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {type StreamSettings, streamNames, streamSettings} from '#core/jetstream/api/streams.ts'
import {publishOne} from '#core/jetstream/publish/one.ts'
import {getAvailableMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {checkSubject, refusePartialWildcards} from '#core/message/subject.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderRecord} from '#core/output/layout/record.ts'

/** A counter (ADR-49). Its numbers have no limit. */
type Counter = {
  subject: string
  stream: string
  value: Integer
  /** The last increment, if the message has it. */
  increment?: Integer
  /** The parts of the value that come from other streams, by stream and subject. */
  sources?: {[stream: string]: {[subject: string]: Integer}}
}

/** Reads a whole number of any size; undefined for anything else. */
function readInteger(value: unknown): Integer | undefined {
  const text = String(value ?? '')
  return /^[+-]?\d+$/.test(text) ? toInteger(BigInt(text.replace(/^\+/, ''))) : undefined
}

/** @throws UsageError for anything but a whole number */
export function parseAmount(text: string): Integer {
  const amount = readInteger(text)
  if (amount !== undefined) return amount
  throw new UsageError(`invalid value ${quote(text)}`, 'use a whole number, such as 5 or -5')
}

/**
 * @throws NotFoundError (3) if the counter does not exist; CliError (9) if the newest message is
 *   not that of a counter
 */
export async function readCounter(
  api: JetStreamApi,
  stream: string,
  subject: string,
): Promise<Counter> {
  const stored = await getAvailableMessage(api, stream, {last_by_subj: subject})
  if (!stored) throw new NotFoundError(`counter not initialized for subject: ${subject}`)

  const {headers, data} = toMessage(stored)
  const header = (name: string) => headers?.find(([given]) => given === name)?.[1]
  const value = readInteger(readObject(Buffer.from(data).toString())?.val)
  if (value === undefined) {
    throw new CliError(`the last message on ${subject} is not a counter`, {
      exitCode: ExitCode.Partial,
    })
  }

  // The header is JSON such as {"EU": {"hits.eu": "5"}}.
  const sources = Object.entries(readObject(header('Nats-Counter-Sources')) ?? {}).map(
    ([name, subjects]) => {
      const values = Object.entries(isObject(subjects) ? subjects : {})
      return [
        name,
        toObject(values.map(([source, part]) => [source, readInteger(part) ?? 0])),
      ] as const
    },
  )

  return {
    subject: stored.subject,
    stream,
    value,
    increment: readInteger(header('Nats-Incr')),
    sources: sources.length > 0 ? toObject(sources) : undefined,
  }
}

function readObject(text = ''): {[name: string]: unknown} | undefined {
  const value = tryJson(text)
  return isObject(value) ? value : undefined
}

/**
 * Adds to a counter and returns the new value. A request without a response is not repeated,
 * because it could count twice.
 *
 * @throws UnknownOutcomeError (5 or 6) without a response; as publishOne
 */
export async function addTo(api: JetStreamApi, subject: string, amount: Integer): Promise<Integer> {
  const headers: HeaderList = [['Nats-Incr', `${amount < 0 ? '' : '+'}${amount}`]]
  const ack = await publishOne(
    api,
    {subject, headers, data: Buffer.alloc(0)},
    {statusCommand: shellLine`nats counter get ${subject}`},
  )

  const value = readInteger((ack as {val?: unknown}).val)
  if (value !== undefined) return value
  throw new CliError(
    `the stream ${ack.stream} stored it as an ordinary message, not as a counter increment`,
  )
}

/**
 * Finds the stream of a counter, by `name` or else by `subject`. One of them must be given.
 *
 * @param name the stream, if the user has given one
 * @throws CliError if the server is too old (2.12) or the stream has no counters; NotFoundError (3)
 *   if there is none; UsageError if several streams match a wildcard
 */
export async function counterStream(
  api: JetStreamApi,
  subject?: string,
  name?: string,
): Promise<StreamSettings> {
  // If the named stream allows counters, the requests below are skipped: they need a meta leader.
  const named = name === undefined ? undefined : await ifFound(streamSettings(api, name))
  if (named?.config.allow_msg_counter) return named

  await checkFeatures(api, [toRequirement('counters', 'counters')])
  const [stream, other] = name === undefined ? await streamNames(api, subject) : [name]
  if (stream === undefined) {
    const {suggestStreamSubjects} = await import('#core/jetstream/hints/subjects.ts')
    const hint = await suggestStreamSubjects(api, subject!)
    throw new NotFoundError(`no stream has the subject ${quote(subject!)}`, hint)
  }
  if (other !== undefined) {
    throw new UsageError(
      `several streams have subjects that match ${quote(subject!)}`,
      `name one: --stream ${quoteForShell(stream)}`,
    )
  }

  const info = await streamSettings(api, stream)
  if (info.config.allow_msg_counter) return info
  throw new CliError(`${quote(stream)} is not a valid counter stream`, {
    hint: `create a stream with counters: nats stream add NAME --subjects 'hits.>' --allow-counter`,
  })
}

export function renderCounter({subject, value, increment, sources}: Counter): string {
  const rows: [string, string | undefined][] = [
    ['Value', formatNumber(value)],
    ['Increment', increment === undefined ? undefined : formatNumber(increment)],
    ['Subject', subject],
  ]

  const record = renderRecord(`Counter ${subject}`, [{rows}])
  const lines = Object.entries(sources ?? {}).flatMap(([stream, subjects]) =>
    Object.entries(subjects).map(
      ([name, amount]) => `      ${stream}: ${name}: ${formatNumber(amount)}`,
    ),
  )
  return lines.length > 0
    ? `${record}\n\nSources:\n\n${lines.join('\n')}`
    : `${record}\n No source information found`
}

export const subjectArg = Args.string({
  required: true,
  description: 'Subject of the counter',
  parse: async (text) =>
    checkSubject(refusePartialWildcards(text, 'subject'), 'subject', {
      patternHint: 'give the subject of one counter; `nats counter ls` takes wildcards',
    }),
})
export const valueArg = Args.string({required: true, description: 'Whole number of any size'})
export const counterStreamFlag = textOrNoneFlag(
  'STREAM',
  'Stream of the counter; by default it is found by its subject',
)
