import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, header, mayBeEmpty} from '#core/flags/flags.ts'
import {resolveFileBody} from '#core/message/body-notes.ts'
import {parseHeaders} from '#core/message/headers.ts'
import {checkSubject} from '#core/message/subject.ts'
import {renderRoute} from '#topics/trace/render.ts'
import {toRoute, traceMessage} from '#topics/trace/trace.ts'

const RESERVED = /^(nats-trace-.*|accept-encoding)$/i

export default class Trace extends NatsCommand {
  readonly impact = 'reads'
  override readonly impactOfFlags = {deliver: 'writes'} as const
  static override summary = "Trace a message's route"
  static override description =
    'Shows the servers, subject mappings and accounts that a message passes, and its recipients. The message is only delivered with --deliver. Requires server 2.11 or newer. The exit code is 7 if there are no recipients.'
  static override examples = examples(
    'orders.new',
    `orders.new '{"id": 17}' -H Priority:high --timestamp`,
    'orders.new --json | jq .recipients',
  )
  static override args = {
    subject: Args.string({required: true, description: 'Subject to publish to'}),
    payload: Args.string({...mayBeEmpty, description: 'Body of the message'}),
  }
  static override flags = {
    deliver: Flags.boolean({summary: 'Also deliver the message'}),
    timestamp: Flags.boolean({
      char: 'T',
      summary: 'Show the time of each step since the first one, as measured by the servers',
    }),
    header,
  }
  static override goClient: GoCompatibility = {successes: [ExitCode.NoResponders]}

  /** Also printed with exit codes 4 and 7. Times are those of each server's clock. */
  async run() {
    const {args, flags} = await this.parse(Trace)
    const {subject} = args
    const {deliver = false} = flags
    checkSubject(subject)
    const payload = resolveFileBody(args.payload ?? '', 'argument')

    const headers = parseHeaders(flags.header)
    const reserved = headers.find(([name]) => RESERVED.test(name))
    if (reserved) {
      throw new UsageError(`the header ${reserved[0]} is reserved for the trace`, 'remove it')
    }

    const {timeout} = await this.settings()
    const message = {subject, headers, data: Buffer.from(payload)}
    const hops = await traceMessage(await this.connect(), message, {
      deliver,
      timeout: timeout.value,
    })
    const route = toRoute(subject, deliver, hops)

    this.log(renderRoute(route, flags.timestamp))
    if (hops[0].error) {
      throw new CliError(`not permitted to publish to "${subject}": ${hops[0].error}`, {
        exitCode: ExitCode.Auth,
        result: route,
      })
    }
    if (route.recipients > 0 || route.untraced.length > 0) return route

    const problem = `the message ${deliver ? 'had' : 'would have'} no recipients`
    throw new CliError(problem, {exitCode: ExitCode.NoResponders, result: route})
  }
}
