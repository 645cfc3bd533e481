import {ifSuccessful} from '#core/base/if-successful.ts'
import {waitAtMost} from '#core/base/timer.ts'
import type {JetStreamApi} from '../api/api.ts'

/** The running command: `stream:add`, and its flags by name. */
export type RunningCommand = {id?: string; flags?: object}

/** A request that failed, with everything that a hint can depend on. */
export type RequestFailure = {
  api: JetStreamApi
  command: RunningCommand
  /** Without the prefix: `STREAM.INFO.ORDERS`. Empty if no request was sent. */
  subject: string
  /** What it does to a stream, such as `create`; `consumer` for all requests about consumers. */
  action: string
  payload: object
  /** Empty if the request names none. */
  stream: string
  consumer: string
  /** The server's description of the error; empty without a response. */
  description: string
  /** The hint of a dry run that has refused it; undefined if the server has. */
  dryRunHint?: string
}

/** How long a request for a hint may delay the error. */
export const TIMEOUT_MS = 1000

/** Returns undefined if the response is late or an error. */
export const inTime = <T>(response: Promise<T>): Promise<T | undefined> =>
  ifSuccessful(waitAtMost(TIMEOUT_MS, response))

export const RESERVED = 'even an empty stream reserves its whole size limit'

/** Joins the remedies that there are: `a, or b`. */
export const either = (...remedies: (string | false | undefined)[]): string =>
  remedies.filter(Boolean).join(', or ')

export const isBenchmark = ({id}: RunningCommand): boolean => id?.split(':')[0] === 'bench'
export const USE_OWN_STREAM =
  'give the benchmark its own stream on an unused subject: nats bench js pub sync SUBJECT --create --stream NAME'

export const isUpdate = ({action}: RequestFailure): boolean => action === 'update'
export const isRestore = ({action}: RequestFailure): boolean => action === 'restore'
