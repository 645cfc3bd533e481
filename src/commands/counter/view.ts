import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {
  counterStream,
  counterStreamFlag,
  readCounter,
  renderCounter,
  subjectArg,
} from '#topics/counter/counter.ts'

export default class CounterView extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show a counter with its sources'
  static override aliases = ['counter:v']
  static override examples = examples('hits.home')
  static override args = {subject: subjectArg}
  static override flags = {stream: counterStreamFlag}

  /** Numbers are exact, of any size. `sources` has the amounts of each source by subject. */
  async run() {
    const {args, flags} = await this.parse(CounterView)
    const {subject} = args
    const api = await this.jetstream()
    const {config} = await counterStream(api, subject, flags.stream)

    const counter = await readCounter(api, config.name, subject)

    this.log(renderCounter(counter))
    return counter
  }
}
