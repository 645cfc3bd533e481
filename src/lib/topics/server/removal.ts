import {groupBy} from '#core/base/group.ts'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {ALL_STREAMS, type Forecast} from '#core/jetstream/api/destructive/announcement.ts'
import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {judgeMove, MOVE_WARNING} from '#core/jetstream/loss/interest-move.ts'
import {counted, shortList} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

const STREAM = {
  name: '',
  config: {retention: '', num_replicas: 0},
  cluster: {name: ''},
  state: {messages: 0 as Integer, last_seq: 0 as Integer, consumer_count: 0},
  consumer_detail: [{name: '', cluster: {replicas: [{name: ''}]}}],
}
const ACCOUNT = {name: '', stream_detail: [STREAM]}
const WITH_STREAMS = {accounts: true, streams: true}
/** The replicas of a busy stream are behind for less than this. */
const CATCH_UP_MS = 1000
const NEW_REPLICA_WARNING =
  'the new replica of an interest stream with two replicas can lack unread messages. Check with `nats server stream-check` afterwards'

/** A stream as one server has it. Its `title` is the same on all servers. */
type Copy = ReturnType<typeof listCopies>[number]

/**
 * Forecasts what the removal of a server loses, in all accounts:
 * - streams that no other running server has in full
 * - the positions of consumers that have no other replica
 * - unread messages of interest streams, on server versions that can lose them in a move
 *
 * A server that is down cannot report its streams, and gets one general forecast.
 *
 * @returns `isEmpty` is true if the server has answered that it has no streams
 */
export async function forecastRemovedServer(
  servers: Servers,
  name: string,
  isRunning: boolean,
  version: string,
): Promise<{forecasts: Forecast[]; isEmpty: boolean}> {
  if (!isRunning) {
    const unknown =
      'it is down, so its streams are not known: those with one replica are lost, and consumers with one replica lose their position. `nats stream ls` shows them as unreachable in each account'
    const forecast = {
      title: `Server ${name}`,
      stream: ALL_STREAMS,
      loss: NO_LOSS,
      descriptions: serverHas(version, 'losesInterestInMoves')
        ? [unknown, NEW_REPLICA_WARNING]
        : [unknown],
    }
    return {forecasts: [forecast], isEmpty: false}
  }

  const {answers} = await collectAnswers(servers, {
    kind: 'JSZ',
    options: {...WITH_STREAMS, consumer: true, config: true},
    select: {name},
    expect: 1,
  })
  const copies = answers.flatMap(listCopies)
  // If other copies exist but are behind, they get one more chance to catch up.
  const lostCopies = await poll(() => findLostCopies(servers, answers), {
    timeout: 0,
    minAttempts: 2,
    interval: CATCH_UP_MS,
    until: (found) => !found.some(({hasLaggingCopies}) => hasLaggingCopies),
  })

  const lostTitles = new Set(lostCopies.map(({title}) => title))
  const forecasts = [
    ...lostCopies.map(
      ({title, hasLaggingCopies, state: {messages, consumer_count: positions}}) => ({
        title,
        stream: ALL_STREAMS,
        loss: {messages, positions},
        descriptions: [
          `its only ${hasLaggingCopies ? 'complete copy' : 'copy'} is on ${name}, with ${counted(messages, 'message')}`,
        ],
      }),
    ),
    ...copies
      .filter(({title}) => !lostTitles.has(title))
      .flatMap((copy) => [...forecastConsumers(copy, name), ...forecastNewReplica(copy)]),
  ]
  return {forecasts, isEmpty: answers.length > 0 && copies.length === 0}
}

/**
 * The copies on the removed server whose last sequence no other server of its domain has reached.
 * With `hasLaggingCopies`, other servers have the stream, but are behind.
 */
async function findLostCopies(servers: Servers, removedAnswers: ServerResponse[]) {
  const {name, domain} = removedAnswers[0]?.server ?? {}
  const {answers} = await collectAnswers(servers, {kind: 'JSZ', options: WITH_STREAMS})
  const remainingAnswers = answers.filter(
    ({server}) => server.name !== name && server.domain === domain,
  )
  const remainingCopiesByTitle = groupBy(remainingAnswers.flatMap(listCopies), ({title}) => title)
  const hasCompleteCopy = ({title, state}: Copy) =>
    remainingCopiesByTitle.get(title)?.some((other) => other.state.last_seq >= state.last_seq)
  return removedAnswers
    .flatMap(listCopies)
    .filter((copy) => !hasCompleteCopy(copy))
    .map((copy) => ({...copy, hasLaggingCopies: remainingCopiesByTitle.has(copy.title)}))
}

function forecastConsumers({title, consumer_detail: consumers}: Copy, server: string): Forecast[] {
  const names = consumers.filter(({cluster}) => cluster.replicas.length === 0).map(({name}) => name)
  if (names.length === 0) return []
  const loss = {messages: 0, positions: names.length}
  const text = `these consumers are only on ${server}, and can lose their position: ${shortList(names.sort()).join(', ')}`
  return [{title, stream: ALL_STREAMS, loss, descriptions: [text]}]
}

function forecastNewReplica(copy: Copy): Forecast[] {
  if (!judgeMove(copy, {kind: 'remove'}, copy.version)) return []
  return [{title: copy.title, stream: ALL_STREAMS, loss: NO_LOSS, descriptions: [MOVE_WARNING]}]
}

function listCopies({server, data}: ServerResponse) {
  return fitToModel(data.account_details, [ACCOUNT]).flatMap((account) =>
    account.stream_detail.map((stream) => ({
      ...stream,
      title: `Stream ${stream.name} of account ${account.name}`,
      version: server.ver,
    })),
  )
}
