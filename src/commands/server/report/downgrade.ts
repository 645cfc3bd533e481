import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {CliError, Exit, ExitCode} from '#core/base/errors.ts'
import {countArg, examples, Flags} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {type Columns, ReportCommand, rank, reportFlags, reportTable} from '#topics/server/report.ts'

const CONFIG_MODEL = {metadata: {'_nats.req.level': '0'}}
const ACCOUNT_MODEL = {
  name: '',
  stream_detail: [
    {name: '', config: CONFIG_MODEL, consumer_detail: [{name: '', config: CONFIG_MODEL}]},
  ],
}

/** A stream (`consumer` is '') or consumer, with the JetStream API level that it requires. */
type Asset = {account: string; stream: string; consumer: string; level: number}

const COLUMNS: Columns<Asset> = {
  account: 'Account',
  stream: 'Stream',
  consumer: 'Consumer',
  level: 'API Level',
}

function readAssets({data}: ServerResponse): Asset[] {
  const level = ({metadata}: typeof CONFIG_MODEL) => Number(metadata['_nats.req.level']) || 0
  return fitToModel(data.account_details, [ACCOUNT_MODEL]).flatMap(
    ({name: account, stream_detail: streams}) =>
      streams.flatMap(({name: stream, config, consumer_detail: consumers}) => [
        {account, stream, consumer: '', level: level(config)},
        ...consumers.map((consumer) => ({
          account,
          stream,
          consumer: consumer.name,
          level: level(consumer.config),
        })),
      ]),
  )
}

/** The streams and consumers in the JSON fields of the Go client. */
const byKind = (assets: Asset[]) => ({
  streams: assets
    .filter(({consumer}) => !consumer)
    .map(({account, stream, level}) => ({account, name: stream, api_level: level})),
  consumers: assets
    .filter(({consumer}) => consumer)
    .map(({account, stream, consumer, level}) => ({
      account,
      name: consumer,
      stream,
      api_level: level,
    })),
})

export default class ServerReportDowngrade extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'List assets that block a downgrade'
  static override description =
    `Finds streams and consumers that older servers do not support; the exit code is 10 if there are any.

\`stream info\` shows the API level of a server as _nats.level: 2.11 has level 1, older versions have level 0.`
  static override examples = examples('1', '1 --all --csv')
  static override args = {
    api: countArg({required: true, description: 'API level of the older servers'}),
  }
  static override flags = {
    all: Flags.boolean({summary: 'Show all streams and consumers'}),
    reverse: reportFlags.reverse,
    csv: reportFlags.csv,
    archive: reportFlags.archive,
    monitor: reportFlags.monitor,
  }
  static override goClient: GoCompatibility = {successes: [ExitCode.Different, ExitCode.Partial]}

  /** `assets` has both streams and consumers. */
  async run() {
    const {args, flags} = await this.parse(ServerReportDowngrade)
    this.notice('Obtaining JetStream Asset information')
    const result = await this.report(flags, undefined, async (ask, unchecked) => {
      const assets = new Map<string, Asset>()
      await ask('JSZ', {accounts: true, streams: true, consumer: true, config: true}, (answer) => {
        // Each replica reports the same assets.
        for (const asset of readAssets(answer)) {
          if (flags.all || asset.level > args.api) {
            assets.set(JSON.stringify([asset.account, asset.stream, asset.consumer]), asset)
          }
        }
      })

      const ties = ['stream', 'consumer'] as const
      const rows = rank([...assets.values()], {
        by: 'account',
        ties: [...ties],
        reverse: flags.reverse,
      })

      const table = reportTable('JetStream Assets and their required API Level', COLUMNS, rows, {
        grouped: ['account'],
        shorten: ['consumer', 'stream', 'account'],
      })
      const scope = unchecked.size > 0 ? 'The assets on the checked servers' : 'All assets'
      const allCompatible = `${scope} are compatible with the specified API level.`

      return {
        ...table,
        text: () => (rows.length > 0 ? table.text() : allCompatible),
        result: {api: args.api, assets: rows, ...byKind(rows)},
      }
    })

    const blockingCount = result!.assets.filter(({level}) => level > args.api).length
    if (blockingCount === 0) return result

    // The Go client prints nothing beside its JSON, and scripts merge stderr into it.
    if (this.jsonOutput && followsGoClient()) throw new Exit(ExitCode.Different, result)
    const message = `${counted(blockingCount, 'asset')} cannot run at API level ${args.api}`
    throw new CliError(message, {exitCode: ExitCode.Different, result})
  }
}
