import {compareVersions} from '../../../core/base/versions.ts'
import {kinds} from '../kinds/index.ts'
import type {BenchmarkResult} from '../result.ts'
import {countExpectedMessages} from '../shares.ts'

type KnownFault = {
  /** The first version without the fault. */
  fixedIn: string
  applies(result: BenchmarkResult, version: string): boolean
  /** Follows the name and version of the program. */
  text: string
}

/** The faults under "Fixed" in CHANGELOG.md that have changed the figures in a result. */
const KNOWN_FAULTS: KnownFault[] = [
  {
    fixedIn: '0.1.0',
    applies: () => true,
    text: 'had wrong benchmark results',
  },
  {
    fixedIn: '0.2.0',
    applies: hasOtherBucket,
    text: 'ignored --storage and --replicas for an existing bucket',
  },
  {
    fixedIn: '0.3.0',
    applies: hasThreadsInExecutable,
    text: 'measured wrong times with several threads in the executable',
  },
  {
    fixedIn: '0.3.0',
    applies: ({plan}) => plan.kind === 'js pubsub',
    text: 'could overlook lost messages',
  },
  {
    fixedIn: '0.3.0',
    applies: ({plan, stream}) => plan.kind === 'js pubsub' && Boolean(stream?.subject_transform),
    text: 'reported all messages as lost with a subject transform',
  },
  {
    fixedIn: '0.4.0',
    applies: couldDropAnswers,
    text: 'dropped what was unanswered 300 ms after --duration',
  },
  {
    fixedIn: '0.4.0',
    applies: hasTimerInLatency,
    text: 'counted the delay of its own timer as latency',
  },
  {
    fixedIn: '0.5.0',
    applies: hasLastPullInTime,
    text: 'reported too low a rate with --duration, most of all on a slow link',
  },
  {
    fixedIn: '0.5.0',
    applies: ({plan, runs}) => Boolean(plan.rate) && runs.some(hasUnsentMessages),
    text: 'left unsent messages out of the latencies',
  },
  {
    fixedIn: '0.5.0',
    applies: hasLargeWindow,
    text: 'kept more large messages in flight, so its latencies are not comparable with later versions',
  },
]

/** Why a result of an earlier version is wrong. */
export function listKnownFaults(result: BenchmarkResult): string[] {
  return [...listFaults(result, result.environment.nats), ...listAgentFaults(result)]
}

/** Agents measure with their own version. */
export function listAgentFaults(result: BenchmarkResult): string[] {
  return (result.agents ?? [])
    .filter(({environment}) => environment.nats !== result.environment.nats)
    .flatMap(({host, environment}) =>
      listFaults(result, environment.nats).map((fault) => `agent ${host}: ${fault}`),
    )
}

function listFaults(result: BenchmarkResult, version: string): string[] {
  return KNOWN_FAULTS.filter(({fixedIn}) => compareVersions(version, fixedIn) < 0)
    .filter(({applies}) => applies(result, version))
    .map(({text}) => `nats ${version} ${text}; repeat the benchmark`)
}

function hasOtherBucket({plan, stream}: BenchmarkResult): boolean {
  if (kinds[plan.kind].clients.role !== 'putter' || !plan.bucket || !stream) return false

  const {storage = stream.storage, replicas = stream.num_replicas} = plan.bucket
  return storage !== stream.storage || replicas !== stream.num_replicas
}

function hasThreadsInExecutable({environment, agents = [], runs}: BenchmarkResult): boolean {
  // These versions do not name their runtime, but only the executable reported no load at all.
  const isExecutable = runs.every(({client_load: load}) => load?.utilization === 0)
  const machines = [environment, ...agents.map((agent) => agent.environment)]
  return isExecutable && machines.some(({threads}) => threads > 1)
}

/** Only kinds with a latency wait for answers, and none is missing if all --msgs are done. */
function couldDropAnswers(result: BenchmarkResult): boolean {
  return Boolean(kinds[result.plan.kind].clients.latencyOf) && hasEndedByDuration(result)
}

function hasLastPullInTime(result: BenchmarkResult, version: string): boolean {
  const isPulling = ['js consume', 'js fetch'].includes(result.plan.kind)
  return version === '0.4.0' && isPulling && hasEndedByDuration(result)
}

const hasUnsentMessages = (run: BenchmarkResult['runs'][number]): boolean =>
  Boolean(run.latency && (run.publishers ?? run).not_sent)

function hasEndedByDuration({plan, runs}: BenchmarkResult): boolean {
  const expected = countExpectedMessages(plan) ?? Infinity
  return Boolean(plan.duration) && runs.some(({messages}) => messages < expected)
}

/** Since 0.5.0, a client on a local network may stop at this many bytes in flight. */
const WINDOW_BYTES = 4 * 1024 * 1024

/** With a rate, the latency also includes the wait for the window, so its size does not matter. */
function hasLargeWindow({plan}: BenchmarkResult): boolean {
  const {kind, rate, sleep, size, batch = 1, outstandingAcks = 1, messages = Infinity} = plan
  if (rate || sleep || !['js pub async', 'js pub fast', 'js pubsub'].includes(kind)) return false
  const inFlight = Math.min(batch * outstandingAcks, messages / plan.clients)
  return inFlight > 1 && inFlight * size > WINDOW_BYTES
}

function hasTimerInLatency({plan}: BenchmarkResult): boolean {
  const {kind, rate, sleep, batch} = plan
  if (kind === 'js pub fast' && sleep) return true
  if (!rate) return false

  // With one message at a time, these kinds did not use a timer.
  if (kind === 'js pub async' || kind === 'js pubsub') return batch !== 1
  return ['pub', 'pubsub', 'js pub atomic', 'js pub fast'].includes(kind)
}
