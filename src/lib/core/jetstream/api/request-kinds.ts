// What kind of request a subject is, and whether it may be sent again. The patterns match the
// subject without the prefix of the API: `STREAM.INFO.ORDERS`.

/**
 * Requests that are repeated if no response arrives: a stream without a leader never responds, and
 * a cluster that has just started can lose the response about a new stream or consumer. Creating
 * one again leaves it unchanged.
 */
export const REPEATED_IF_UNANSWERED =
  /^(INFO|STREAM\.(INFO|NAMES|CREATE|MSG\.GET)|CONSUMER\.(INFO|NAMES|CREATE)|DIRECT\.GET)(\.|$)/
/**
 * Requests that are retried after a temporary error, besides those that may be repeated. They have
 * the same result when they are sent twice.
 */
export const RETRIED_AFTER_ERROR =
  /^(STREAM\.(UPDATE|DELETE|PURGE|LIST|INFO|MSG\.GET)|CONSUMER\.(DURABLE\.CREATE|DELETE|PAUSE|LIST))(\.|$)/
/** All other requests change something. */
export const READ_ONLY =
  /^(INFO|(STREAM|CONSUMER|DIRECT)\.(INFO|NAMES|LIST|SNAPSHOT|(MSG\.)?GET))(\.|$)/
export const DELETION = /^(STREAM|CONSUMER)\.DELETE\./
/** The part of a subject before the names of streams and consumers. */
export const REQUEST_KIND = /^\w+(\.(MSG|DURABLE|LEADER|PEER))?(\.\w+)?/
