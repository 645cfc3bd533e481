import {decodeText} from '#core/base/decode-text.ts'
import {CliError} from '#core/base/errors.ts'
import {isObject, toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {Args, examples, Flags, mayBeEmpty, textOrNoneFlag} from '#core/flags/flags.ts'
import {resolveFileBody} from '#core/message/body-notes.ts'
import {Requester} from '#core/message/requester.ts'
import {openStdin, readBody} from '#core/message/stdin.ts'
import {checkSubject} from '#core/message/subject.ts'
import {findType} from '#topics/schema/types.ts'
import {listFaults, notValid, renderFaults} from '#topics/schema/validate.ts'

export default class SchemaRequest extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Send a request and validate the response'
  static override description =
    'The type is taken from the response or --schema. Each error is reported with its path, and the exit code is 1 if there are any.'
  static override aliases = ['schema:req']
  static override examples = examples(
    `'$JS.API.STREAM.NAMES'`,
    `'$JS.API.STREAM.INFO.ORDERS' --show`,
  )
  static override args = {
    subject: Args.string({required: true, description: 'Subject to send the request to'}),
    body: Args.string({
      ...mayBeEmpty,
      default: '{}',
      description: 'Body of the request; - reads stdin',
    }),
  }
  static override flags = {
    schema: textOrNoneFlag('TYPE', 'Response type, or its last part'),
    show: Flags.boolean({summary: 'Print the response'}),
  }

  async run() {
    const {args, flags} = await this.parse(SchemaRequest)
    const subject = checkSubject(args.subject)
    const bodyArgument = resolveFileBody(args.body, 'dash')
    const {timeout} = await this.settings()
    const nc = await this.connect()
    const body =
      args.body === '-'
        ? await readBody(openStdin(this.interrupt), getServerInfo(nc).max_payload)
        : bodyArgument

    let response: unknown
    const options = {replies: 1, untilEmpty: false, timeout: timeout.value}
    for await (const {message} of new Requester(nc).request(
      {subject, data: Buffer.from(body)},
      options,
    )) {
      response = parseJsonDocument('the response', decodeText(message.data, 'the response'))
    }

    const type = flags.schema ?? (isObject(response) ? response.type : undefined)
    if (typeof type !== 'string') {
      throw new CliError('the response has no "type" field', {
        hint: 'choose the schema with --schema',
      })
    }

    const faults = listFaults(response, type)
    const result = {schema: findType(type) ?? type, faults, response}

    if (flags.show) this.log(`${toJson(response, 2)}\n`)
    if (faults.length > 0) {
      this.log(renderFaults('the response', faults))
      throw notValid('the response', faults, result)
    }

    this.log(`Response is a valid ${result.schema} message`)
    return result
  }
}
