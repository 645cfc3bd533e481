import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {checkSubject, refusePartialWildcards} from '#core/message/subject.ts'
import {counterStream, counterStreamFlag} from '#topics/counter/counter.ts'

export default class CounterList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List the counters of a stream'
  static override aliases = ['counter:l', 'counter:ls']
  static override examples = examples('"hits.>"', '--stream HITS --json')
  static override args = {
    subject: Args.string({description: 'Only counters on this subject (wildcards allowed)'}),
  }
  static override flags = {stream: counterStreamFlag}

  async run() {
    const {args, flags} = await this.parse(CounterList)
    const {subject} = args
    if (subject === undefined && flags.stream === undefined) {
      throw new UsageError('no stream or subject specified', 'give a subject, or --stream')
    }
    if (subject !== undefined) {
      checkSubject(refusePartialWildcards(subject, 'subject'), 'subject', {wildcards: true})
    }
    const api = await this.jetstream()
    const {config} = await counterStream(api, subject, flags.stream)

    const names = (await listSubjects(api, config.name, subject)).map(({name}) => name).sort()

    if (names.length === 0) {
      throw new CliError('no counters found', {exitCode: ExitCode.NotFound, result: names})
    }
    this.log(names.join('\n'))
    return names
  }
}
