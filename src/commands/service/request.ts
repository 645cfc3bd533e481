import {Args, Flags, mayBeEmpty, withGroups} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {readServiceError} from '#core/message/service-error.ts'
import {RequestCommand, requestFlags, requestGroups} from '#topics/request/command.ts'
import {findEndpoint, Services} from '#topics/service/services.ts'

export default class ServiceRequest extends RequestCommand {
  readonly impact = 'writes'
  static override summary = 'Send a request to a service'
  static override aliases = ['service:req']
  static override description =
    `Finds the subject of the endpoint and sends the request. Body, templates and replies work as in \`nats request\`.

If the service returns an error, it is printed with its code, and the exit code is 1. With --count or --send-on newline the remaining requests are still sent, and the exit code is 9.`
  static override examples = [
    'nats service request orders new \'{"id": 17}\'',
    'cat order.json | nats service request orders new --raw | jq .id',
  ]
  static override args = {
    service: Args.string({required: true, description: 'Name of the service'}),
    endpoint: Args.string({required: true, description: 'Name of the endpoint, or its subject'}),
    payload: Args.string({
      ...mayBeEmpty,
      description: 'Body of the request; stdin if omitted or -',
    }),
  }
  static override commonFlags = ['header', 'count', 'raw', 'all', 'json']
  static override flags = withGroups(requestGroups, {
    ...requestFlags,
    all: Flags.boolean({summary: 'Wait for one reply from each queue group that gets the request'}),
  })

  async run() {
    const {args, flags} = await this.parse(ServiceRequest)
    const {service, endpoint} = args
    checkName('service', service)
    const requests = await this.prepareRequests(service, args.payload, flags)

    const {timeout} = await this.settings()
    const services = new Services(await this.connect(), timeout.value)
    const {subject, instances, replies} = await findEndpoint(services, service, endpoint, flags.all)
    if (flags.all && replies < instances) {
      this.inform(
        `requests are load balanced across ${instances} instances, so only ${replies} will answer`,
      )
    }
    const options = {subject, replies, untilEmpty: false, timeout: timeout.value}
    await this.exchange(requests, {...options, findFault: readServiceError})
  }
}
