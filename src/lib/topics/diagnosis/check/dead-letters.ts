import {type Integer, plus} from '#core/base/integers.ts'
import {textFlag} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {deadLetterStreams} from '#core/jetstream/health/dead-letter-streams.ts'
import {DEAD_LETTER_SUBJECTS, findStoreDefect} from '#core/jetstream/health/dead-letters.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {overlap} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import {checkLeader, isUnsettled, readSettled} from '../thresholds/replicas.ts'
import {
  alertFlags,
  compareWithLimits,
  countLimit,
  criticalUnless,
  readLimits,
} from '../thresholds/status.ts'
import {defineCheck, prepared} from './run.ts'

export const deadLetters = defineCheck({
  suite: 'dead_letters',
  flags: {
    stream: textFlag('STREAM', 'Only dead letters of this stream'),
    consumer: textFlag('CONSUMER', 'Only dead letters of this consumer'),
    ...alertFlags('letters', countLimit, 'at this many dead letters or more'),
  },
  prepare(options) {
    const {stream, consumer} = options
    if (stream !== undefined) checkName('stream', stream)
    if (consumer !== undefined) checkName('consumer', consumer)
    const letterLimits = readLimits(options, 'letters-warn', 'letters-critical')
    const item = [stream, consumer].filter(Boolean).join('_') || 'Dead Letters'

    return prepared(item, async (target) => {
      const api = await target.jetstream()
      const stores = await readSettled(
        () => deadLetterStreams(api),
        (found) => found.some(isUnsettled),
      )
      // These subjects end with the names of the stream and the consumer.
      const filters = DEAD_LETTER_SUBJECTS.map((pattern) =>
        pattern.replace('>', `${stream ?? '*'}.${consumer ?? '*'}`),
      )
      const problem = findWhyUncountable(stores, filters)
      if (problem) return {statuses: [criticalUnless(false, problem)], measures: []}

      let count: Integer = 0
      for (const store of stores) {
        for (const filter of filters) {
          // The server counts the messages of each subject, so that no message is read.
          for (const {messages} of await listSubjects(api, store, filter)) {
            count = plus(count, messages)
          }
        }
      }

      const text = counted(count, 'dead letter')
      const statuses = compareWithLimits(count, letterLimits, text)
      return {
        statuses: statuses.length > 0 ? statuses : [criticalUnless(true, text)],
        measures: [
          {
            name: 'letters',
            value: count,
            ...letterLimits,
            help: 'Messages that consumers gave up on',
          },
        ],
      }
    })
  },
})

/** Why a number of messages in the streams would not be the number of dead letters. */
function findWhyUncountable(stores: StreamInfo[], filters: string[]): string | undefined {
  const matchingStores = stores.filter(({config: {subjects = []}}) =>
    subjects.some((subject) => filters.some((filter) => overlap(subject, filter))),
  )
  if (matchingStores.length === 0) {
    return 'no stream keeps dead letters: create it with nats dead-letters setup'
  }

  for (const store of matchingStores) {
    const defect = findStoreDefect(store) ?? checkLeader(store).statuses[0]?.text
    if (defect) return `stream ${store.config.name} does not keep dead letters: ${defect}`
  }
  return undefined
}
