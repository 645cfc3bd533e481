import {bytes} from '#core/output/human.ts'
import {UsageReport} from '#topics/server/report.ts'

export default class ServerReportMem extends UsageReport {
  readonly impact = 'reads'
  static override summary = 'Report on memory usage'
  static override commonFlags = ['top', 'watch', 'cluster', 'json']

  /** Bytes, by server name. */
  async run() {
    return this.reportUsage('Memory Usage', 'mem', bytes)
  }
}
