import {UsageReport} from '#topics/server/report.ts'

export default class ServerReportCpu extends UsageReport {
  readonly impact = 'reads'
  static override summary = 'Report on CPU usage'
  static override commonFlags = ['top', 'watch', 'cluster', 'json']
  static override description = 'In percent of one core.'

  /** Percent of one core, by server name. */
  async run() {
    return this.reportUsage('CPU Usage', 'cpu', String)
  }
}
