import {allInOrder} from '#core/base/concurrent.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, consumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {consumerProblems} from '#core/jetstream/health/consumer.ts'
import type {HealthProblem} from '#core/jetstream/health/health.ts'
import {createObserver} from '#core/jetstream/health/progress/observe.ts'
import {findProgressProblems} from '#core/jetstream/health/progress/problems.ts'
import {createSample} from '#core/jetstream/health/progress/sample.ts'
import {findFirstUnfinished} from '#core/jetstream/read/consumer-start.ts'
import {formatNumber} from '#core/output/human.ts'
import {type Problem, worstFirst} from '#core/output/layout/findings.ts'
import {sparkline} from '#core/output/live/progress.ts'
import {SILENT} from '#core/output/reporter.ts'
import {renderConsumerInfo} from '#topics/consumer/info.ts'
import {byProblem, type ListSource, wholeListSource} from './list.ts'
import {MessageView} from './messages.ts'
import {describeState, formatRate, getLag, getLeader, newLeader, trackRates} from './rows.ts'
import {readConsumers, readInfo} from './stream-source.ts'
import {TextView} from './text.ts'
import {type BrowsePage, formatCommandLine, type KeyAction} from './view.ts'

/** Number of values in the plot of a lag. */
const PLOTTED_LAGS = 15

export function consumerList(api: JetStreamApi, decoder: Decoder, stream: string): ListSource {
  const deliveryRate = trackRates()
  const lagHistory = new Map<string, number[]>()
  const observe = createObserver(api)
  let progressProblems: HealthProblem[] = []
  return wholeListSource<ConsumerInfo>({
    head: [
      'Name',
      'Lag',
      'Lag Over Time',
      'Ack Pending',
      'Redelivered',
      'Out/s',
      'Waiting Pulls',
      'Leader',
      'Problem',
    ],
    layout: {
      main: 'Problem',
      shorten: ['Name'],
      drop: ['Leader', 'Redelivered', 'Out/s', 'Waiting Pulls', 'Lag Over Time', 'Ack Pending'],
    },
    empty: `This stream has no consumers. A consumer delivers its messages, and remembers which ones were processed.

Press a to create one, or tab for the messages.`,
    actions: [{key: 'a', line: `${formatCommandLine('consumer add', stream)} `}],
    orders: {
      problem: (info) => byProblem(findConsumerProblem(info, progressProblems), getLag(info)),
      lag: getLag,
      name: undefined,
      'ack pending': ({num_ack_pending: pending = 0}) => pending,
      redelivered: ({num_redelivered: redelivered = 0}) => redelivered,
    },
    name: ({name}) => name,
    async read() {
      const [info, consumers] = await allInOrder([
        readInfo(api, stream),
        readConsumers(api, stream),
      ])
      progressProblems = info
        ? findProgressProblems(await observe(createSample(info, consumers)))
        : []

      for (const consumer of consumers.filter(({created}) => created)) {
        lagHistory.set(
          consumer.name,
          [...(lagHistory.get(consumer.name) ?? []), Number(getLag(consumer))].slice(-PLOTTED_LAGS),
        )
      }
      return consumers
    },
    item: (info) => {
      const {name, config, cluster} = info
      const problem = findConsumerProblem(info, progressProblems)
      const counts = [
        formatNumber(getLag(info)),
        sparkline(lagHistory.get(name) ?? []),
        formatNumber(info.num_ack_pending ?? 0),
        formatNumber(info.num_redelivered ?? 0),
        formatRate(deliveryRate(name, info.delivered?.consumer_seq ?? 0)),
        isPush(config) ? '' : formatNumber(info.num_waiting ?? 0),
      ]
      const figures = info.created ? counts : counts.map((_, i) => (i === 0 ? 'offline' : ''))
      const cells = [name, ...figures, getLeader(cluster), describeState(problem, cluster)]

      const actions = consumerActions(info)
      return {cells, problem, actions, open: () => consumerPage(api, decoder, info, actions)}
    },
  })
}

function findConsumerProblem(
  info: ConsumerInfo,
  streamProblems: HealthProblem[],
): Problem | undefined {
  if (!info.created) {
    return {severity: 'critical', evidence: 'cannot be reached: it has no leader, or is too slow'}
  }
  const own = streamProblems.filter(({consumer}) => consumer === info.name)
  return worstFirst([...consumerProblems(info), ...own])[0]
}

/**
 * The messages of a consumer are read from its stream, so that showing them does not consume them.
 */
function consumerPage(
  api: JetStreamApi,
  decoder: Decoder,
  {stream_name: stream, name, config}: ConsumerInfo,
  actions: KeyAction[],
): BrowsePage {
  const {filter_subject: one, filter_subjects: several} = config
  const subjects = one ? [one] : (several ?? [])
  const next = async () => findFirstUnfinished(api, await consumerInfo(api, stream, name), SILENT)

  return {
    title: name,
    tabs: {
      Information: () =>
        new TextView(
          async () => renderConsumerInfo(await consumerInfo(api, stream, name)),
          actions,
        ),
      'Next Messages': () => new MessageView(api, decoder, stream, {subjects, next}),
    },
  }
}

function consumerActions({stream_name: stream, name, paused, cluster}: ConsumerInfo): KeyAction[] {
  const line = (command: string) => formatCommandLine(`consumer ${command}`, stream, name)
  return [
    paused ? {key: 'u', line: line('resume')} : {key: 'p', line: line('pause')},
    {key: 'e', line: line('edit --interactive')},
    {key: 'd', line: line('rm')},
    ...newLeader('consumer', cluster, stream, name),
  ]
}
