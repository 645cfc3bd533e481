import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {addTo, counterStream, parseAmount, subjectArg, valueArg} from '#topics/counter/counter.ts'

export default class CounterIncrement extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Increment a counter'
  static override description =
    'Prints the new value. An increment without an acknowledgement is not sent again, because it could count twice.'
  static override aliases = ['counter:incr', 'counter:inc', 'counter:i']
  static override examples = examples('hits.home 1')
  static override args = {subject: subjectArg, value: valueArg}

  /** Numbers are exact, of any size. */
  async run() {
    const {args} = await this.parse(CounterIncrement)
    const subject = args.subject
    const amount = parseAmount(args.value)
    const api = await this.jetstream()
    const {config} = await counterStream(api, subject)

    const value = await addTo(api, subject, amount)

    this.log(String(value))
    return {subject, stream: config.name, value, increment: amount}
  }
}
