import {nuid} from '@nats-io/nats-core'
import {NatsCommand} from '#core/command.ts'

export default class AuthNuidGen extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Generate a unique identifier'
  static override description = 'A NUID has 22 letters and digits. It is not suitable as a secret.'
  static override examples = ['nats auth nuid gen']

  async run() {
    await this.parse(AuthNuidGen)
    const id = nuid.next()
    this.log(id)
    return {nuid: id}
  }
}
