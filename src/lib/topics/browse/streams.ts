import {type Integer, maxInteger} from '#core/base/integers.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import type {Subject} from '#core/jetstream/api/subject-list.ts'
import {hasOnlyDeadLetters} from '#core/jetstream/health/dead-letters.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {formatNumber, bytes as size} from '#core/output/human.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'
import {consumerList} from './consumers.ts'
import {letterList} from './dead-letters.ts'
import {byProblem, type ListSource, ListView, wholeListSource} from './list.ts'
import {MessageView} from './messages.ts'
import {describeState, formatRate, getLag, getLeader, newLeader} from './rows.ts'
import {
  findWorstProblem,
  type StreamListOptions,
  type StreamSnapshot,
  streamSource,
} from './stream-source.ts'
import {TextView} from './text.ts'
import {
  type BrowsePage,
  createPage,
  formatCommandLine,
  type KeyAction,
  problemCell,
} from './view.ts'

const largestLag = ({consumers}: StreamSnapshot): Integer =>
  consumers.map(getLag).reduce(maxInteger, 0)

export function streamList(
  api: JetStreamApi,
  decoder: Decoder,
  onRead?: StreamListOptions['onRead'],
): BrowsePage {
  const source = streamSource(api, {
    onRead,
    head: [
      'Name',
      'Subjects',
      'Messages',
      'Size',
      'In/s',
      'Out/s',
      'Consumers',
      'Lag',
      'Leader',
      'Problem',
    ],
    layout: {
      main: 'Problem',
      shorten: ['Subjects', 'Name'],
      drop: ['Leader', 'Size', 'Consumers', 'Subjects', 'In/s', 'Out/s'],
      right: ['In/s', 'Out/s'],
    },
    empty: `There are no streams yet. A stream stores messages, so that clients can read them later.

Press a to create one, 2 for key-value buckets, : for any other command, or ? for all keys.`,
    actions: [{key: 'a', line: 'stream add '}],
    orders: {
      problem: (stream) => byProblem(findWorstProblem(stream), largestLag(stream)),
      name: undefined,
      lag: largestLag,
      messages: ({info}) => info?.state.messages ?? 0,
      size: ({info}) => info?.state.bytes ?? 0,
    },
    isShown: (name) => !isSystemStream(name),
    item: (stream) => {
      const {name, info, consumers, rates} = stream
      const problem = findWorstProblem(stream)
      const hasLetters = info && hasOnlyDeadLetters(info.config)
      const open = () =>
        streamPage(api, decoder, name, hasLetters ? letterTab(api, decoder, name) : {})
      if (!info) {
        return {cells: [name, '', '', '', '', '', '', '', '', problemCell(problem)], problem, open}
      }

      const {config, state, cluster} = info
      const cells = [
        name,
        config.subjects?.join(', ') ?? '',
        formatNumber(state.messages),
        size(state.bytes),
        formatRate(rates?.stored),
        consumers.length > 0 ? formatRate(rates?.delivered) : '',
        formatNumber(state.consumer_count),
        consumers.length > 0 ? formatNumber(largestLag(stream)) : '',
        getLeader(cluster),
        describeState(problem, cluster),
      ]
      return {cells, problem, open, actions: streamActions(info)}
    },
  })
  return createPage('Streams', () => new ListView(source))
}

function streamActions({config: {name}, cluster}: StreamInfo): KeyAction[] {
  return [
    {key: 'e', line: formatCommandLine('stream edit --interactive', name)},
    {key: 'd', line: formatCommandLine('stream rm', name)},
    {key: 'x', line: formatCommandLine('stream purge', name)},
    ...newLeader('stream', cluster, name),
  ]
}

const letterTab = (api: JetStreamApi, decoder: Decoder, name: string) => ({
  'Dead Letters': () => new ListView(letterList(api, decoder, name)),
})

const streamPage = (
  api: JetStreamApi,
  decoder: Decoder,
  name: string,
  leadingTabs: BrowsePage['tabs'],
): BrowsePage => ({
  title: name,
  tabs: {
    ...leadingTabs,
    Consumers: () => new ListView(consumerList(api, decoder, name)),
    Messages: () => new MessageView(api, decoder, name),
    Subjects: () => new ListView(subjectList(api, decoder, name)),
    Configuration: () =>
      new TextView(async () => renderStreamInfo(await infoFromAnyReplica(api, name))),
  },
})

/** A result is reused for this many times the time that reading it took. */
const KEEP_FACTOR = 10

/** Each refresh and each key press would otherwise make the server sort all subjects again. */
function throttleRead<T>(read: () => Promise<T>): () => Promise<T> {
  let last: {result: T; expires: number} | undefined
  return async () => {
    const start = performance.now()
    if (last && start < last.expires) return last.result

    const result = await read()
    last = {result, expires: start + KEEP_FACTOR * (performance.now() - start)}
    return result
  }
}

const subjectList = (api: JetStreamApi, decoder: Decoder, stream: string): ListSource =>
  wholeListSource<Subject>({
    head: ['Subject', 'Messages'],
    orders: {name: undefined, messages: ({messages}) => messages},
    name: ({name}) => name,
    read: throttleRead(() => listSubjects(api, stream)),
    item: ({name, messages}) => ({
      cells: [name, formatNumber(messages)],
      open: () => createPage(name, () => new MessageView(api, decoder, stream, {subjects: [name]})),
    }),
  })
