import {formatTimeOfDay, goDuration} from '#core/output/human.ts'
import {nameClient} from './request.ts'
import type {CalloutRequest} from './response.ts'

/** An attempt to log in, and its end. */
export type LoginRecord = {
  /** RFC 3339. */
  time: string
  /** `(token)` for a login with a token. */
  user: string
  host: string
  /** `unknown` if the end of the login was not seen. */
  verdict: 'admitted' | 'refused' | 'unknown'
  account?: string
  /** Nanoseconds from the request to the verdict. */
  elapsed?: number
  reason?: string
  hint?: string
}

export const describeClient = (request: CalloutRequest) => ({
  time: new Date().toISOString(),
  user: nameClient(request),
  host: String(request.client_info?.host ?? ''),
})

/** Nanoseconds since a value of `performance.now()`. */
export const elapsedSince = (start: number): number => Math.round((performance.now() - start) * 1e6)

/** `21:13:05 kim from 10.0.0.7: admitted to APP in 3ms` */
export function renderLogin(login: LoginRecord): string {
  const {time, user, host, verdict, account, elapsed, reason, hint} = login
  const parts = [
    `${formatTimeOfDay(new Date(time))} ${user} from ${host}: ${verdict}`,
    account && ` ${verdict === 'admitted' ? 'to' : 'for'} ${account}`,
    elapsed !== undefined && ` in ${goDuration(Math.max(1, Math.round(elapsed / 1e6)))}`,
    reason && `: ${reason}`,
    hint && ` (${hint})`,
  ]
  // A client chooses its name, and must not be able to add a line.
  return parts
    .filter(Boolean)
    .join('')
    .replace(/[\r\n]+/g, ' ')
}
