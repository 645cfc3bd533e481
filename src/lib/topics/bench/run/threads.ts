import {availableParallelism} from 'node:os'
import {join} from 'node:path'
import {Worker} from 'node:worker_threads'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {withSecretsForThread} from '#core/connection/login/embed.ts'
import type {RunOrder} from '../kinds/client-shares.ts'
import {measureLeadOverThread} from '../measure/clock.ts'
import type {BenchmarkSettings, RunTime} from '../plan/plan.ts'
import type {GroupReport} from '../result/totals.ts'
import {
  type ClientGroup,
  type GroupEvents,
  type GroupOptions,
  LocalGroup,
  startAll,
} from './client-group.ts'
import {RemoteGroup} from './remote-group.ts'
import type {ThreadOrder} from './thread.ts'

const CLOSE_MS = 10_000
const STOP_MS = 30_000

/** Below these limits, starting a thread takes longer than the benchmark. */
const SMALL = {messages: 1000, bytes: 1_000_000}

/** Whether clients need no threads, because they have little to do and no timing to keep. */
function isShort({
  subscribers,
  messages = Infinity,
  size,
  rate,
  sleep,
}: BenchmarkSettings): boolean {
  const isTimed = subscribers !== undefined || rate !== undefined || sleep !== undefined
  return !isTimed && messages <= SMALL.messages && messages * size <= SMALL.bytes
}

/**
 * Starts clients on this machine: a single client, or several with little to do, in this thread;
 * others in one thread per processor.
 */
export async function startOnThisMachine(
  options: GroupOptions,
  events: GroupEvents,
): Promise<ClientGroup[]> {
  const {members, plan} = options
  if (members.length === 1 || isShort(plan)) return [await LocalGroup.start(options, events)]
  const threads = Math.min(members.length, Math.max(2, availableParallelism()))
  const parts = Array.from({length: threads}, (_, i) =>
    members.filter((_, at) => at % threads === i),
  )
  const settings = await withSecretsForThread(options.settings)
  const receiving = options.receiving && (await withSecretsForThread(options.receiving))
  const groups = await startAll(
    parts.map((members) => ThreadGroup.start({...options, members, settings, receiving}, events)),
  )

  // Do this for one group after the other, and only now that no thread is busy starting.
  try {
    for (const group of groups) await group.alignClock()
  } catch (error) {
    await Promise.allSettled(groups.map((group) => group.close()))
    throw error
  }

  return groups
}

/**
 * The code of the threads is next to the chunk of this file. The executable contains it at its
 * original path.
 */
function startThread(workerData: GroupOptions): Worker {
  if (FROM_SOURCE) {
    return new Worker(new URL('../../../../../bin/dev.js', import.meta.url), {workerData})
  }
  if (EXECUTABLE === 'bun') return new Worker('./lib/topics/bench/run/thread.ts', {workerData})
  return new Worker(join(__dirname, '..', 'thread.cjs'), {workerData})
}

class ThreadGroup extends RemoteGroup<ThreadOrder> implements ClientGroup {
  private readonly worker: Worker

  private constructor(options: GroupOptions, events: GroupEvents) {
    super(options.members, events)
    this.worker = startThread(options)
    this.worker.on('message', (message) => this.handle(message))
    this.worker.on('error', (error) => this.fail(error))
    this.worker.on('exit', () => this.fail(new Error('a benchmark thread ended unexpectedly')))
  }

  static async start(options: GroupOptions, events: GroupEvents): Promise<ThreadGroup> {
    const group = new ThreadGroup(options, events)
    await group.waitForAnswer('ready')
    return group
  }

  async alignClock(): Promise<void> {
    const read = async () =>
      (await this.waitForAnswer<{clock: number}>('clock', {say: 'clock'})).clock
    this.send({say: 'align', ms: await measureLeadOverThread(read)})
  }

  protected send(order: ThreadOrder): void {
    this.worker.postMessage(order)
  }

  async prepare(order: RunOrder): Promise<void> {
    await this.waitForAnswer('armed', {say: 'prepare', order})
  }

  async run(time: RunTime): Promise<GroupReport> {
    const {report} = await this.waitForAnswer<{report: GroupReport}>('report', {say: 'run', time})
    return report
  }

  reportPublished(published: Map<number, number>): void {
    this.send({say: 'reportPublished', published})
  }

  stop(): void {
    this.send({say: 'stop'})
    setTimeout(() => this.fail(new Error('a benchmark thread does not respond')), STOP_MS).unref()
  }

  async close(): Promise<void> {
    await ifSuccessful(waitAtMost(CLOSE_MS, this.waitForAnswer('closed', {say: 'close'})))
    await this.worker.terminate()
  }
}
