import {createInbox, type NatsConnection} from '@nats-io/nats-core'
import {CliError, deferredRejection, describeError, UsageError} from '#core/base/errors.ts'
import {minOfList} from '#core/base/integers.ts'
import {flushWithin} from '#core/connection/flush.ts'
import {credentialClaims} from '#core/connection/login/credentials.ts'
import {Flags, mayBeEmpty, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {parseHeaders} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {type Reply, Requester} from '#core/message/requester.ts'
import {checkSubject} from '#core/message/subject.ts'
import {dateTime, duration} from '#core/output/human.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {
  alertFlags,
  criticalUnless,
  durationThreshold,
  judgeDuration,
  measureInSeconds,
  readLimits,
} from '../thresholds/status.ts'
import {defineCheck, prepared} from './run.ts'

const DEFAULTS = {defaults: {warn: 500, critical: 1000}, isLow: false}

export const connection = defineCheck({
  suite: 'connections',
  flags: withDefaultsInHelp(
    {
      ...alertFlags('connect', durationThreshold, 'when connecting takes this long'),
      ...alertFlags('rtt', durationThreshold, 'when the server takes this long to answer a ping'),
      ...alertFlags('req', durationThreshold, 'when a request and its reply take this long'),
    },
    {
      'connect-warn': '500ms',
      'connect-critical': '1s',
      'rtt-warn': '500ms',
      'rtt-critical': '1s',
      'req-warn': '500ms',
      'req-critical': '1s',
    },
  ),
  prepare(options) {
    const connectLimits = readLimits(options, 'connect-warn', 'connect-critical', DEFAULTS)
    const rttLimits = readLimits(options, 'rtt-warn', 'rtt-critical', DEFAULTS)
    const requestLimits = readLimits(options, 'req-warn', 'req-critical', DEFAULTS)
    return prepared('Connection', async (target) => {
      const started = performance.now()
      const nc = await target.connect()
      const connect = performance.now() - started
      const ping = await measureBestTime(() => flushWithin(nc, target.timeout))
      const request = await measureBestTime(() => requestSelf(nc, target.timeout))

      return {
        statuses: [
          judgeDuration(
            `connected to ${nc.getServer()} in ${duration(connect)}`,
            connect,
            connectLimits,
          ),
          judgeDuration(`rtt time ${duration(ping)}`, ping, rttLimits),
          judgeDuration(`round trip took ${duration(request)}`, request, requestLimits),
        ],
        measures: [
          measureInSeconds('connect_time', connect, connectLimits, 'Time taken to connect to NATS'),
          measureInSeconds('rtt', ping, rttLimits, 'Time that the server took to answer a ping'),
          measureInSeconds(
            'request_time',
            request,
            requestLimits,
            'Time taken for a request and its reply',
          ),
        ],
      }
    })
  },
})

/** Measures the faster of two attempts, because the first one also loads code. */
async function measureBestTime(act: () => Promise<void>): Promise<number> {
  const times: number[] = []
  while (times.length < 2) {
    const started = performance.now()
    await act()
    times.push(performance.now() - started)
  }
  return minOfList(times)
}

/** Sends a request to this connection, so that no service is needed. */
async function requestSelf(nc: NatsConnection, timeout: number): Promise<void> {
  const subject = createInbox(inboxPrefix(nc))
  const {failed, fail} = deferredRejection()
  const subscription = nc.subscribe(subject, {
    callback: (error, request) => void (error ? fail(error) : request.respond()),
  })

  try {
    await Promise.race([nc.request(subject, '', {timeout}), failed])
  } finally {
    if (!nc.isClosed()) subscription.unsubscribe()
  }
}

const headerFlag = (summary: string) =>
  Flags.string({multiple: true, multipleNonGreedy: true, helpValue: 'NAME:VALUE', summary})

/** The Go client takes NAME=VALUE here. The first `=` or `:` ends the name. */
const parseCheckHeaders = (flags: string[] = []) =>
  parseHeaders(flags.map((flag) => flag.replace(/[=:]/, ':')))

export const request = defineCheck({
  suite: 'request',
  flags: {
    subject: Flags.string({
      required: true,
      helpValue: 'SUBJECT',
      summary: 'Subject to send the request to',
    }),
    payload: Flags.string({...mayBeEmpty, helpValue: 'TEXT', summary: 'Body of the request'}),
    headers: headerFlag('Header of the request (repeatable)'),
    'match-payload': textFlag(
      'PATTERN',
      'Critical unless the reply matches this regular expression',
    ),
    'match-headers': headerFlag(
      'Critical unless a header of the reply matches this regular expression (repeatable)',
    ),
    ...alertFlags('response', durationThreshold, 'when the reply takes this long'),
  },
  prepare(options) {
    const {subject, payload = '', 'match-payload': wanted} = options
    const outgoing = {
      subject: checkSubject(subject, '--subject'),
      headers: parseCheckHeaders(options.headers),
      data: Buffer.from(payload),
    }

    const pattern = readPattern('--match-payload', wanted)
    const patterns = parseCheckHeaders(options['match-headers']).map(
      ([name, value]) => [name, readPattern('--match-headers', value)] as const,
    )
    const responseLimits = readLimits(options, 'response-warn', 'response-critical')

    return prepared(subject, async (target) => {
      if (target.settings.readOnly) {
        throw new UsageError('not checked: requests are not sent in read-only mode')
      }

      const {message, rtt} = await ask(await target.connection(), outgoing, target.timeout)
      const values = (name: string) =>
        (message.headers ?? []).flatMap(([other, value]) =>
          other.toLowerCase() === name.toLowerCase() ? [value] : [],
        )
      const [error] = values('Nats-Service-Error')

      const statuses = [
        ...(error === undefined
          ? []
          : [`the service reports ${values('Nats-Service-Error-Code')}: ${error}`]),
        ...(pattern && !pattern.test(Buffer.from(message.data).toString())
          ? [`the reply does not match ${pattern.source}`]
          : []),
        ...patterns
          .filter(([name, value]) => !values(name).some((text) => value.test(text)))
          .map(([name, value]) => `no header ${name} of the reply matches ${value.source}`),
      ].map((text) => criticalUnless(false, text))

      return {
        statuses: [
          ...(statuses.length > 0 ? statuses : [criticalUnless(true, 'Valid response')]),
          judgeDuration(`reply took ${duration(rtt)}`, rtt, responseLimits),
        ],
        measures: [measureInSeconds('time', rtt, responseLimits, 'Time until the reply came')],
      }
    })
  },
})

async function ask(nc: NatsConnection, request: Outgoing, timeout: number): Promise<Reply> {
  const replies = new Requester(nc).request(request, {replies: 1, untilEmpty: false, timeout})
  for await (const reply of replies) return reply
  throw new CliError(`no reply on "${request.subject}"`)
}

export const credential = defineCheck({
  suite: 'credential',
  flags: {
    credential: Flags.string({
      required: true,
      helpValue: 'LOCATION',
      summary: 'Credentials file, or env://, op://, nsc://',
    }),
    ...alertFlags('validity', durationThreshold, 'when it expires within this time'),
    'require-expiry': Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Critical if it never expires',
    }),
  },
  prepare(options) {
    const {credential: value} = options
    const validityLimits = readLimits(options, 'validity-warn', 'validity-critical', {isLow: true})
    return prepared('Credential', async () => {
      const setting = {value, source: {from: 'flag' as const, name: '--credential'}}
      let expires: number | undefined
      try {
        expires = (await credentialClaims(setting)).exp
      } catch (error) {
        return {statuses: [criticalUnless(false, describeError(error).message)], measures: []}
      }

      if (!expires) {
        return {
          statuses: [criticalUnless(!options['require-expiry'], 'never expires')],
          measures: [],
        }
      }

      const left = expires * 1000 - Date.now()
      const text =
        left > 0
          ? `expires in ${duration(left)}, at ${dateTime(new Date(expires * 1000))}`
          : `expired at ${dateTime(new Date(expires * 1000))}`
      return {
        statuses: [
          left > 0 ? judgeDuration(text, left, validityLimits) : criticalUnless(false, text),
        ],
        measures: [
          measureInSeconds('expiry', left, validityLimits, 'Time until the credential expires'),
        ],
      }
    })
  },
})
