/**
 * In a cluster, responses of the JetStream API use the route of the system account, and
 * subscriptions use that of our account. So a new consumer or restore may have no responders at
 * first: the subscription of its server has not reached our server yet.
 *
 * How long and how often to repeat the first message, in milliseconds. A server ends both after 5 s
 * without a message.
 */
export const INTEREST = {timeout: 4000, interval: 50}
