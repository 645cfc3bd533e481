import {minus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {addTo, counterStream, parseAmount, subjectArg, valueArg} from '#topics/counter/counter.ts'

export default class CounterDecrement extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Decrement a counter'
  static override description = 'Prints the new value. Like an increment, it is never sent twice.'
  static override aliases = ['counter:decr', 'counter:dec', 'counter:d']
  static override examples = examples('hits.home 1')
  static override args = {subject: subjectArg, value: valueArg}

  /** Numbers are exact, of any size. */
  async run() {
    const {args} = await this.parse(CounterDecrement)
    const subject = args.subject
    const amount = minus(0, parseAmount(args.value))
    const api = await this.jetstream()
    const {config} = await counterStream(api, subject)

    const value = await addTo(api, subject, amount)

    this.log(String(value))
    return {subject, stream: config.name, value, increment: amount}
  }
}
