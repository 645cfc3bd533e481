import {growth, minus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {infoFromAnyReplica} from '#core/jetstream/api/streams.ts'
import {drawPlots, needTerminal} from '#core/output/live/graph.ts'

export default class StreamGraph extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Plot a stream's activity"
  static override examples = examples('ORDERS')
  static override args = {stream: streamArg}
  static override flags = {all: allStreamsFlag}

  async run() {
    const {args, flags} = await this.parse(StreamGraph)
    needTerminal()
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})

    const stored = growth()
    const deleted = growth()
    const sample = async () => {
      const {last_seq, messages} = (await infoFromAnyReplica(api, stream)).state
      return {
        Messages: Number(messages),
        'Messages stored / second': stored(last_seq),
        'Messages deleted / second': deleted(minus(last_seq, messages)),
      }
    }
    await drawPlots(() => `Stream Statistics for ${stream}`, sample, this.interrupt)
  }
}
