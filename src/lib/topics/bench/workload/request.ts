import {CliError} from '#core/base/errors.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {Exchange, isNoResponders, type ReplyVerdict} from './exchange.ts'
import {createTemplate} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/**
 * `bench service request` and `bench latency --request`.
 *
 * @param window maximum number of unanswered requests
 */
export function request(options: WorkloadOptions, window = 1): Workload {
  const {plan, client} = options
  const exchange = new Exchange(client, plan, {window, isService: true})
  const framed = exchange.prepareMessages(createTemplate(client, plan, getBody(options)))
  const dialogue = {...framed, judge: (frame: Frame) => judgeReply(frame, framed.bytes)}
  return {work: (run) => exchange.run(run, dialogue)}
}

/**
 * Returns `bytes` for a success, `again` without responders, or the error of a service (ADR-32).
 */
function judgeReply(frame: Frame, bytes: number): ReplyVerdict {
  if (frame.headersStart === frame.start) return bytes
  if (isNoResponders(frame)) return 'again'
  const headers = frame.headers.toString('latin1')
  const code = /^Nats-Service-Error-Code: *(.*)$/im.exec(headers)?.[1]
  if (code === undefined) return bytes
  const text = /^Nats-Service-Error: *(.*)$/im.exec(headers)?.[1] ?? ''
  return new CliError(`the service returned error ${code} ${text}`.trim())
}
