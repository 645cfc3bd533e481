import {NatsCommand} from '#core/command.ts'
import {Args, examples, force} from '#core/flags/flags.ts'
import {pickFromAllFlag, pickOptions, pickStream} from '#core/jetstream/api/pick.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {updateStream} from '#core/jetstream/change/send.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'

export default class StreamSeal extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Make a stream read-only'
  static override examples = examples('ORDERS --force')
  static override args = {stream: Args.string({required: true, description: 'Name of the stream'})}
  static override flags = {all: pickFromAllFlag, force}

  async run() {
    const {args, flags} = await this.parse(StreamSeal)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, pickOptions(flags))
    const question = `Really seal Stream ${stream}, sealed streams can not be unsealed or modified?`
    const announcement = await this.changes.confirmLoss(
      {effect: `seal Stream ${stream}`, question, streams: [stream]},
      flags,
    )

    // Servers refuse the configuration that they have made for a sealed stream with schedules.
    const present = await streamInfo(api, stream)
    const {config} = present
    const info = config.sealed
      ? present
      : await updateStream(api, config, {config: {...config, sealed: true}}, announcement)

    this.log(renderStreamInfo(info))
    this.changes.logOutcomeLast(`Stream ${stream} was sealed`)
    return info
  }
}
