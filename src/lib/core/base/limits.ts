/**
 * How much one command does at the same time. More saves round trips, but all accounts share the
 * queue of a server for JetStream API requests. When 10,000 requests are waiting there, the server
 * drops all of them (`request_queue_limit`; server 2.9 has no limit, and only one worker).
 *
 * Limits of nested loops multiply: let the inner loops share one `createLimiter`.
 */
export const CONCURRENCY = {
  /**
   * Requests that cost a server almost nothing, such as getting or deleting one small message. This
   * is 5% of the queue, and half of the length at which `server doctor` warns.
   */
  messages: 500,
  /**
   * Ordinary requests, such as for information about a stream. This is 1% of the queue, so that many
   * users can run a command at once.
   */
  requests: 100,
  /**
   * Requests to different servers, whose responses can be large. A server disconnects a client for
   * which it has more than 64 MiB of pending data (`max_pending`).
   */
  servers: 50,
  /**
   * Work of several steps, such as a check, the backup of a small stream, or a change. The changes of
   * all accounts go through one Raft group, and wait for each other.
   */
  tasks: 16,
  /**
   * Work that grows with the data, such as a transfer, a count of messages, or a page of a listing.
   * Each keeps a worker of the server busy, of which it has one per core and at most 16.
   */
  scans: 4,
} as const

/**
 * Consumers in the listings that are requested at the same time. In a cluster, a server asks the
 * leader of each one.
 */
export const MAX_LISTED_CONSUMERS = 4096

/**
 * How many entries a page of a list shares with the one before. When entries are removed between two
 * requests, later ones move to the earlier page, which has been read.
 */
export const getPageOverlap = (pageSize: number): number => Math.min(128, Math.floor(pageSize / 8))

/** Bytes of messages that are requested at the same time; well below `max_pending`, also in base64. */
export const MAX_REQUESTED_BYTES = 16 * 1024 * 1024
