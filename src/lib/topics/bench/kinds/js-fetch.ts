import {createConsumerFlags, jsConsume} from './js-consume.ts'
import {FROM_START} from './kind.ts'

export const jsFetch: typeof jsConsume = {
  ...jsConsume,
  title: 'JetStream durable consumer (fetch)',
  clients: {role: 'consumer', distribution: 'pool', latencyOf: 'fetch'},
  timingDescription: `${FROM_START} the last message, acknowledgements included where they are asked for. The latency is that of a whole fetch.`,
  flags: createConsumerFlags('Messages per fetch'),
  findRateAlternative: 'js pubsub',
  workload: async (options) => (await import('../workload/consume.ts')).fetchMessages(options),
}
