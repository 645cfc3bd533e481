import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {counterStream, counterStreamFlag, readCounter, subjectArg} from '#topics/counter/counter.ts'

export default class CounterGet extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Print a counter's value"
  static override aliases = ['counter:g']
  static override examples = examples('hits.home')
  static override args = {subject: subjectArg}
  static override flags = {stream: counterStreamFlag}

  async run() {
    const {args, flags} = await this.parse(CounterGet)
    const {subject} = args
    const api = await this.jetstream()
    const {config} = await counterStream(api, subject, flags.stream)

    const {value} = await readCounter(api, config.name, subject)

    this.log(String(value))
    return {subject, stream: config.name, value}
  }
}
