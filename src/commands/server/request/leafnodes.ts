import {examples, Flags} from '#core/flags/flags.ts'
import type {Leafz} from '#topics/server/answers.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestLeafnodes extends ServerRequest<Leafz> {
  readonly impact = 'reads'
  static override summary = 'Request leaf node details (leafz)'
  static override aliases = ['server:request:leaf', 'server:request:leafz']
  static override examples = examples('', '--subscriptions --cluster C1')
  static override args = {wait: responseCountArg}
  static override flags = {
    ...serverRequestFlags,
    subscriptions: Flags.boolean({summary: 'Include the subscriptions of each leaf node'}),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'subscriptions']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestLeafnodes)
    const {subscriptions} = flags
    await this.request('LEAFZ', flags, {...args, options: {subscriptions}})
  }
}
