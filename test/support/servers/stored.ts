import {until} from './until.ts'

/**
 * Waits until the streams of a single server have stored the messages that it has received, and
 * have notified their consumers. A flush does not prove that, because each step has a queue.
 *
 * @param httpUrl the monitoring address of the server
 */
export const waitUntilStored = (httpUrl: string): Promise<void> =>
  until(async () => {
    const response = await fetch(`${httpUrl}/ipqueuesz`)
    const busyQueues = Object.keys((await response.json()) as object)
    return !busyQueues.some((name) => /\] stream '.+' (messages|obs)$/.test(name))
  })
