import {compareValues} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {formatNumber} from '#core/output/human.ts'
import {styled} from '#core/output/sanitize.ts'
import {columns} from '#core/output/terminal.ts'
import {renderSubjects} from '#topics/stream/report.ts'

export default class StreamSubjects extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List subjects with message counts'
  static override aliases = ['stream:subj']
  static override examples = examples('ORDERS', 'ORDERS "orders.eu.>" --sort name --json')
  static override args = {
    stream: streamArg,
    filter: Args.string({description: 'Only subjects that match this filter', default: '>'}),
  }
  static override flags = {
    all: allStreamsFlag,
    names: Flags.boolean({allowNo: true, summary: 'Print only subjects, one per line'}),
    sort: Flags.string({
      options: ['name', 'subjects', 'messages', 'count'],
      default: 'messages',
      summary: 'Sort order: name (or subjects), messages (or count)',
    }),
    reverse: Flags.boolean({char: 'R', summary: 'Reverse the sort order'}),
  }

  async run() {
    const {args, flags} = await this.parse(StreamSubjects)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})
    const subjects = await listSubjects(api, stream, args.filter)
    const byMessages = flags.sort === 'messages' || flags.sort === 'count'
    subjects.sort(
      (a, b) => (byMessages && compareValues(a.messages, b.messages)) || (a.name < b.name ? -1 : 1),
    )
    if (flags.reverse) subjects.reverse()

    const title = `${formatNumber(subjects.length)} Subjects in stream ${stream}`

    const none = `No subjects found matching ${args.filter}`

    if (subjects.length === 0) flags.names ? this.notice(none) : this.log(none)
    else if (flags.names) this.log(() => subjects.map(({name}) => name).join('\n'))
    else this.log(() => styled`${renderSubjects(title, subjects, columns())}\n`)
    return Object.fromEntries(subjects.map(({name, messages}) => [name, messages]))
  }
}
