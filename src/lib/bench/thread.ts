// The code of a worker thread of a benchmark: a crew that the main thread controls with messages
// (threads.ts).
import {parentPort, workerData} from 'node:worker_threads'
import {describeError} from '../base/errors.ts'
import {type CrewMessage, type GroupOptions, LocalGroup, sendEvents} from './client-group.ts'
import type {RunTime} from './plan.ts'
import type {RunOrder} from './shares.ts'

export type ThreadOrder =
  | {say: 'arm'; order: RunOrder}
  | {say: 'run'; time: RunTime}
  | {say: 'conclude'; published: Map<number, number>}
  | {say: 'stop'}
  | {say: 'close'}

const send = (message: CrewMessage) => parentPort!.postMessage(message)

async function work(): Promise<void> {
  const crew = await LocalGroup.start(workerData as GroupOptions, sendEvents(send))
  parentPort!.on('message', async (message: ThreadOrder) => {
    if (message.say === 'arm') {
      await crew.prepare(message.order)
      send({say: 'armed'})
    } else if (message.say === 'run') {
      send({say: 'report', report: await crew.run(message.time)})
    } else if (message.say === 'conclude') {
      crew.reportPublished(message.published)
    } else if (message.say === 'stop') {
      crew.stop()
    } else {
      await crew.close()
      send({say: 'closed'})
      parentPort!.close()
    }
  })
  send({say: 'ready'})
}

work().catch((error) => send({say: 'broken', why: describeError(error)}))
