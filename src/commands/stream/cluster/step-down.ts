import {NatsCommand} from '#core/command.ts'
import {examples, force, textOrNoneFlag} from '#core/flags/flags.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {infoFromAnyReplica} from '#core/jetstream/api/streams.ts'
import {stepDown, streamGroup} from '#core/jetstream/cluster/step-down.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'

export default class StreamClusterStepDown extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Elect a new stream leader'
  static override aliases = ['stepdown', 'sd', 'elect', 'down', 'd'].map(
    (name) => `stream:cluster:${name}`,
  )
  static override examples = examples('ORDERS')
  static override args = {stream: streamArg}
  static override flags = {
    all: allStreamsFlag,
    preferred: textOrNoneFlag('SERVER', 'Preferred new leader'),
    force: {...force, summary: 'Do not prompt for a stream'},
  }

  async run() {
    const {args, flags} = await this.parse(StreamClusterStepDown)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all, select: !flags.force})

    const leader = await stepDown(api, streamGroup(api, stream), {
      preferred: flags.preferred,
      reporter: this.reporter,
    })
    this.changes.logOutcomeLast(`New leader elected "${leader}"`, (text) => this.notice(text))
    const info = await infoFromAnyReplica(api, stream)

    this.log(renderStreamInfo(info))
    return info
  }
}
