// The code of a worker thread of a benchmark: a group that the main thread controls with messages
// (threads.ts).
import {parentPort, workerData} from 'node:worker_threads'
import {describeError} from '#core/base/errors.ts'
import type {RunOrder} from '../kinds/client-shares.ts'
import {followMainThreadClock, machineClock} from '../measure/clock.ts'
import type {RunTime} from '../plan/plan.ts'
import {type GroupOptions, LocalGroup} from './client-group.ts'
import {forwardEvents, type GroupMessage} from './remote-group.ts'

export type ThreadOrder =
  | {say: 'clock'}
  | {say: 'align'; ms: number}
  | {say: 'prepare'; order: RunOrder}
  | {say: 'run'; time: RunTime}
  | {say: 'reportPublished'; published: Map<number, number>}
  | {say: 'stop'}
  | {say: 'close'}

if (!parentPort) throw new Error('this file only runs in a worker thread')
const port = parentPort

const send = (message: GroupMessage) => port.postMessage(message)

async function work(): Promise<void> {
  const group = await LocalGroup.start(workerData as GroupOptions, forwardEvents(send))
  port.on('message', async (message: ThreadOrder) => {
    if (message.say === 'clock') {
      send({say: 'clock', clock: machineClock()})
    } else if (message.say === 'align') {
      followMainThreadClock(message.ms)
    } else if (message.say === 'prepare') {
      await group.prepare(message.order)
      send({say: 'armed'})
    } else if (message.say === 'run') {
      send({say: 'report', report: await group.run(message.time)})
    } else if (message.say === 'reportPublished') {
      group.reportPublished(message.published)
    } else if (message.say === 'stop') {
      group.stop()
    } else {
      await group.close()
      send({say: 'closed'})
      port.close()
    }
  })
  send({say: 'ready'})
}

work().catch((error) => send({say: 'broken', why: describeError(error)}))
