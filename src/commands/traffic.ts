import {Args, examples} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {warnOfUnlikelySubjects} from '#core/message/unlikely-subject.ts'
import {dateTime} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {
  interval,
  NO_TRAFFIC,
  showTraffic,
  type WatchedTraffic as Total,
  trafficRate,
  WatchCommand,
} from '#topics/server/watch.ts'

type Round = {time: string; traffic: {kind: string; total: Total; per_second?: Total}[]}

export default class Traffic extends WatchCommand<Round> {
  readonly impact = 'reads'
  static override summary = 'Watch message traffic by kind'
  static override description =
    'Counts messages and their payload bytes. In the system account, this includes the traffic between servers.'
  static override hidden = true
  static override examples = examples('', "'$NRG.>' --interval 10s")
  static override args = {
    subjects: Args.string({default: '>', description: 'Subjects to count; * and > are wildcards'}),
  }
  static override flags = {interval}

  /** One line per refresh. */
  async run() {
    const {args, flags} = await this.parse(Traffic)
    checkSubject(args.subjects, 'subjects', {wildcards: true})
    warnOfUnlikelySubjects([args.subjects], this.reporter)

    const counts = new Map<string, {msgs: number; bytes: number}>()
    let failure: Error | undefined
    const nc = await this.connect()
    nc.subscribe(args.subjects, {
      callback: (error, message) => {
        if (error) {
          failure = error
          return
        }
        const kind = classifySubject(message.subject)
        const {msgs, bytes} = counts.get(kind) ?? {msgs: 0, bytes: 0}
        counts.set(kind, {msgs: msgs + 1, bytes: bytes + message.data.length})
      },
    })
    await nc.flush()

    // The counts at the previous refresh. The first refresh has none, and so shows no rates.
    let before: {at: number; counts: Map<string, Total>} | undefined
    const next = async (): Promise<Round> => {
      if (failure) throw failure

      const now = {at: performance.now(), counts: new Map<string, Total>(counts)}
      const traffic = [...now.counts]
        .sort(
          ([kindA, a], [kindB, b]) => Number(b.msgs) - Number(a.msgs) || (kindA < kindB ? -1 : 1),
        )
        .map(([kind, total]) => {
          const totalBefore = before && (before.counts.get(kind) ?? NO_TRAFFIC)
          return {
            kind,
            total,
            per_second: trafficRate(total, totalBefore, now.at - (before?.at ?? now.at)),
          }
        })
      before = now
      return {time: new Date().toISOString(), traffic}
    }

    const draw = ({traffic}: Round) => {
      if (traffic.length === 0) return 'Waiting for messages...'

      const rows = traffic.map(({kind, total, per_second}) => [
        kind,
        showTraffic(total),
        showTraffic(per_second),
      ])

      return renderTable(
        `Traffic on ${args.subjects} at ${dateTime(new Date())}`,
        ['Kind', 'Total', 'Total / s'],
        rows,
      )
    }

    await this.watch(next, draw, flags.interval)
  }
}

/** Kinds of messages by the beginning of their subject; the first match counts. */
const KINDS: [kind: string, beginning: string][] = [
  ['Raft votes', '$NRG.V.'],
  ['Raft entries', '$NRG.AE.'],
  ['Raft proposals', '$NRG.P.'],
  ['Raft replies', '$NRG.R.'],
  ['Other Raft messages', '$NRG.'],
  ['JetStream API', '$JS.API.'],
  ['JetStream acknowledgements', '$JS.ACK.'],
  ['JetStream events', '$JS.EVENT.'],
  ['Other JetStream messages', '$JS'],
  ['System', '$SYS.'],
  ['Key-value buckets', '$KV.'],
  ['Object stores', '$O.'],
  ['Services', '$SRV.'],
  ['MQTT', '$MQTT.'],
  ['Replies', '_INBOX.'],
  ['Replies between accounts', '_R_.'],
  ['Replies through gateways', '_GR_.'],
]

const classifySubject = (subject: string): string =>
  KINDS.find(([, beginning]) => subject.startsWith(beginning))?.[0] ?? 'Messages'
