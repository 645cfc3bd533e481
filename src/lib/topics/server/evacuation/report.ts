import {followsGoClient} from '#core/base/compat.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {ALL_STREAMS, type Forecast} from '#core/jetstream/api/destructive/announcement.ts'
import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {
  describeProbableLoss,
  judgeMove,
  MOVE_WARNING,
  SAFE_WAY,
} from '#core/jetstream/loss/interest-move.ts'
import {counted, formatNumber, shortList} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import type {PlacedStream} from './placement.ts'
import type {StreamOutcome} from './plan.ts'

export type Evacuation = {
  server: string
  peer: string
  /** Whether the server was running. If not, streams with their only replica on it are not listed. */
  running: boolean
  /** Whether all streams are known to have left the server, and have all their replicas. */
  evacuated: boolean
  /** The streams of the server. In a dry run, `outcome` is a forecast. Empty with `--wait 0`. */
  streams: StreamOutcome[]
  dry_run?: boolean
}

const LABELS = {
  moved: 'moved',
  stayed: 'stayed',
  too_few_replicas: 'too few replicas',
  moving: 'still moving',
}

const UNLISTED_NOTE =
  'streams with their only replica on it cannot be listed, and move only when it is back'

const nameStream = ({stream, account}: Pick<StreamOutcome, 'account' | 'stream'>) =>
  `Stream ${stream} of account ${account}`

/**
 * Refuses the moves that `stream cluster evacuate` refuses.
 *
 * @param allowed the names of the streams that may lose unread messages
 */
export function checkInterestMoves(
  server: string,
  streamsOnServer: PlacedStream[],
  serverVersion: string,
  allowed: string[] = [],
): void {
  // The Go client has no --allow-delete.
  if (followsGoClient()) return
  const judge = (placed: PlacedStream) =>
    judgeMove(placed, {kind: 'evacuate', server}, serverVersion) ?? 'possible'
  const refused = streamsOnServer.filter(
    (placed) => judge(placed) !== 'possible' && !allowed.includes(placed.stream),
  )
  if (refused.length === 0) return

  const isAboutLeaders = refused.every((placed) => judge(placed) === 'leader')
  const stepDown = isAboutLeaders ? 'first run `nats stream cluster step-down` for each, or ' : ''
  const names = new Set(refused.map(({stream}) => stream))
  const flags = shellLine`${[...names].flatMap((name) => ['--allow-delete', name])}`
  const title = shortList(refused.map(nameStream)).join(', ')
  throw new CliError(describeProbableLoss(title, serverVersion), {
    hint: `${stepDown}${SAFE_WAY}; to accept the loss, add ${flags}`,
  })
}

/** Warnings about the streams that cannot simply move. */
export function forecastEvacuation(
  {server, running, streams}: Evacuation,
  streamsOnServer: PlacedStream[],
  serverVersion: string,
): Forecast[] {
  const toForecast = (title: string, text: string): Forecast => ({
    title,
    stream: ALL_STREAMS,
    loss: NO_LOSS,
    descriptions: [text],
  })

  const forecasts = streams
    .filter(({outcome}) => outcome !== 'moved')
    .map((stream) => {
      const {outcome, reason, peers, replicas} = stream
      const effect =
        outcome === 'stayed'
          ? `it will stay on ${server}`
          : `it will have only ${peers.length - 1} of ${replicas} replicas`
      return toForecast(nameStream(stream), `${effect}: ${reason}`)
    })
  for (const placed of streamsOnServer) {
    if (judgeMove(placed, {kind: 'evacuate', server}, serverVersion)) {
      forecasts.push(toForecast(nameStream(placed), MOVE_WARNING))
    }

    // The consumers are not known here, so any that belong to an interest or work queue stream
    // may have given up on its messages.
    const {config, state} = placed
    if (config.retention === 'limits' || state.messages === 0 || state.consumer_count === 0) {
      continue
    }
    const text = `deletes messages that consumers gave up on, if there are any, at most ${formatNumber(state.messages)}`
    forecasts.push(toForecast(nameStream(placed), text))
  }

  if (!running) forecasts.push(toForecast(`Server ${server}`, `it is down: ${UNLISTED_NOTE}`))
  return forecasts
}

export function renderEvacuationPlan({server, streams}: Evacuation): Span {
  const plans = {...LABELS, moved: 'move', stayed: 'stay'}
  const rows = streams.map(({account, stream, peers, outcome}) => [
    account,
    stream,
    peers.join(', '),
    plans[outcome],
  ])
  return renderTable(`Streams on ${server}`, ['Account', 'Stream', 'Servers', 'Plan'], rows)
}

export function renderOutcomes({server, streams}: Evacuation): Span {
  const rows = streams.map(({account, stream, peers, outcome}) => [
    account,
    stream,
    peers.join(', '),
    LABELS[outcome],
  ])
  return renderTable(`Evacuation of ${server}`, ['Account', 'Stream', 'Servers', 'Result'], rows)
}

/** One line for each stream that has not simply moved. */
export function describeProblems({server, streams}: Evacuation): string[] {
  return streams
    .filter(({outcome}) => outcome !== 'moved')
    .map((stream) => `${nameStream(stream)} ${describeState(stream, server)}: ${stream.reason}`)
}

function describeState({outcome, peers, replicas}: StreamOutcome, server: string): string {
  if (outcome === 'moving') return 'is still moving'
  if (outcome === 'stayed') return `stayed on ${server}`
  if (peers.length < replicas) return `has only ${peers.length} of ${replicas} replicas`
  return 'has too few replicas'
}

/** The error of an evacuation that is not known to be complete. */
export function toIncompleteError(result: Evacuation): CliError {
  const {server, running, streams} = result
  const problems = (['stayed', 'too_few_replicas', 'moving'] as const).flatMap((wanted) => {
    const names = streams.filter(({outcome}) => outcome === wanted).map(({stream}) => stream)
    if (names.length === 0) return []
    return `${LABELS[wanted]}: ${counted(names.length, 'stream')} (${shortList(names).join(', ')})`
  })
  if (!running) problems.push(`it is down: ${UNLISTED_NOTE}`)

  return new CliError(`the evacuation of ${server} is incomplete; ${problems.join('; ')}`, {
    exitCode: ExitCode.Partial,
    hint: chooseHint(result),
    result,
  })
}

function chooseHint({server, running, streams}: Evacuation): string {
  const has = (wanted: StreamOutcome['outcome']) => streams.some(({outcome}) => outcome === wanted)
  if (has('moving')) {
    return `do not remove ${server} yet: the servers continue; start those that are down, and run this again to wait longer`
  }
  if (has('stayed')) {
    return `do not remove ${server} yet: add a suitable server or change the placement of these streams, and run this again`
  }
  if (!running) {
    return `start ${server} and run this again; see \`nats server doctor\`, and if it is lost, use nats server cluster peer-remove`
  }
  return 'start or add servers, or lower the replicas of these streams with nats stream edit --replicas'
}
