import type {NatsConnection} from '@nats-io/nats-core'
import {isObject, parsePlainJson} from '#core/base/json.ts'

export type SubjectPermissions = {allow?: string[] | null; deny?: string[] | null}

export type Permissions = {
  publish?: SubjectPermissions | null
  subscribe?: SubjectPermissions | null
  /** Maximum number of responses to a request, and for how many nanoseconds. */
  responses?: {max?: number; ttl?: number} | null
}

type UserInfo = {
  user?: string
  /** The name in the JWT, if `user` is a public key. */
  user_name?: string
  account?: string
  account_name?: string
  expires?: number
  permissions?: Permissions | null
}

/**
 * The user of a connection; empty if the server does not support this (before 2.10) or does not
 * permit it.
 */
export async function userInfo(nc: NatsConnection, timeout = 1000): Promise<UserInfo> {
  try {
    const answer = parsePlainJson((await nc.request('$SYS.REQ.USER.INFO', '', {timeout})).string())
    return isObject(answer) && isObject(answer.data) ? (answer.data as UserInfo) : {}
  } catch {
    return {}
  }
}
