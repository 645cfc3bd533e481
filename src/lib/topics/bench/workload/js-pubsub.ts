import {readOutcome} from '#core/jetstream/publish/outcome.ts'
import {readDigits, type Vary} from '#core/wire/frames.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {clock} from '../measure/clock.ts'
import {PublisherRecorder} from '../measure/delivery/records.ts'
import {Exchange, type ReplyVerdict} from './exchange.ts'
import {StreamSubscriber, type StreamSubscriberOptions} from './js-subscriber.ts'
import {toRunHash, writeStamp} from './messages.ts'
import {createTemplate, type Layout} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/** `bench js pubsub`: the workload for the role of the client. */
export const createPublisherOrSubscriber = (options: StreamSubscriberOptions): Workload =>
  options.member.role === 'publisher' ? publishWithStamps(options) : new StreamSubscriber(options)

/**
 * Publishes like `js pub async`, and records which messages are acknowledged. Each body begins with
 * a stamp, from which subscribers learn its run, publisher and index, and when its latency started.
 */
function publishWithStamps(options: WorkloadOptions<'batch'>): Workload {
  const {plan, client, member, id} = options
  const exchange = new Exchange(client, plan, {window: plan.batch, isAnsweredOnce: true})
  const stamp = {runHash: 0, publisher: member.client, index: 0, time: 0}
  let recorder = new PublisherRecorder()

  function createStampWriter({body: bodyOffset}: Layout): Vary {
    // This runs each time that a message is written, also for a retry. It reuses the stamp object.
    return (block, messageStart, benchmarkIndex) => {
      // The benchmark numbers the messages of all publishers. In its run, each counts from 0.
      const indexInRun = benchmarkIndex - client.currentRun.share.first
      stamp.index = indexInRun
      stamp.time = exchange.getLatencyStart(indexInRun)
      recorder.sent = Math.max(recorder.sent, indexInRun + 1)
      writeStamp(block, messageStart + bodyOffset, stamp)
    }
  }

  const template = createTemplate(client, plan, getBody(options))
  template.vary.push(createStampWriter)
  const messages = exchange.prepareMessages(template)

  /** Records an answer. Returns the bytes to count, `again` to retry, or the stream's refusal. */
  function judge(frame: Frame, indexInRun: number, now: number): ReplyVerdict {
    const sequence = readPlainAck(frame)
    if (sequence > 0) {
      recorder.acknowledge(indexInRun, sequence)
    } else {
      const outcome = readOutcome(frame)
      if (outcome.kind === 'refused') {
        recorder.refuse(indexInRun)
        return outcome.error
      }

      if (outcome.kind !== 'stored') return 'again'
      recorder.acknowledge(indexInRun, Number(outcome.ack.seq), outcome.ack.duplicate)
    }

    const msSinceStart = now - client.currentRun.tally.started
    recorder.pauses.record(msSinceStart)
    return messages.bytes
  }

  return {
    prepare({number, share, tally}) {
      stamp.runHash = toRunHash(id, number)
      recorder = new PublisherRecorder(share.rate)
      tally.recorder = recorder
    },
    async work(run) {
      await exchange.run(run, {...messages, judge})
      // `pauses` has the times between acknowledgements. If the run ends without one, the time
      // since the last acknowledgement is a pause too.
      const {unknown: unansweredRanges} = recorder.toRecord()
      const lastSentIndex = recorder.sent - 1
      const isLastUnanswered = unansweredRanges.some(([, last]) => last === lastSentIndex)
      if (isLastUnanswered || !client.isConnected) {
        recorder.pauses.record(clock() - run.tally.started)
      }
    },
  }
}

const STREAM_FIELD = Buffer.from('{"stream"')
const SEQUENCE_FIELD = Buffer.from('"seq":')
const isDigit = (byte = 0) => byte >= 48 && byte <= 57

/** Reads the sequence of `{"stream":"S","seq":1}` without parsing it; 0 for any other answer. */
function readPlainAck({chunk, start, end}: Frame): number {
  if (end - start <= STREAM_FIELD.length || !hasBytes(chunk, start, STREAM_FIELD)) return 0

  let digitsStart = end - 1
  while (isDigit(chunk[digitsStart - 1])) digitsStart--
  const isSequence = hasBytes(chunk, digitsStart - SEQUENCE_FIELD.length, SEQUENCE_FIELD)
  return isSequence ? readDigits(chunk, digitsStart, end - 1) : 0
}
