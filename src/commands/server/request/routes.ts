import {examples, Flags} from '#core/flags/flags.ts'
import type {Routez} from '#topics/server/answers.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestRoutes extends ServerRequest<Routez> {
  readonly impact = 'reads'
  static override summary = 'Request route details (routez)'
  static override aliases = ['server:request:route', 'server:request:routez']
  static override examples = examples('', '--subscriptions --name n1')
  static override args = {wait: responseCountArg}
  static override flags = {
    ...serverRequestFlags,
    subscriptions: Flags.boolean({summary: 'Include the subscriptions of each route'}),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'subscriptions']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestRoutes)
    const {subscriptions} = flags
    await this.request('ROUTEZ', flags, {
      ...args,
      options: {subscriptions, subscriptions_detail: subscriptions},
    })
  }
}
