import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, describeError, ExitCode} from '../base/errors.ts'
import {isObject, type Json, parseJson, parsePlainJson, toJson} from '../base/json.ts'
import {
  type Answer,
  type Fault,
  isFault,
  NO_ANSWER,
  readAnswer,
  type ServerInfo,
  STOPPED,
} from './answer.ts'
import {conform} from './conform.ts'
import {type PageOptions, planNextPage} from './paging.ts'
import type {Question} from './servers.ts'

/**
 * Requests monitoring data from one server, page by page to limit memory. A server that is too old
 * for the request yields nothing.
 *
 * @param timeout for each response, in milliseconds
 * @returns the responses; no more follow after a fault
 */
export async function* askServer(
  nc: NatsConnection,
  {id, name}: ServerInfo,
  question: Question,
  timeout: number,
) {
  const ask = async (kind: string, options: object) => {
    const reply = await nc.request(`$SYS.REQ.SERVER.${id}.${kind}`, toJson(options), {timeout})
    return readAnswer(reply.string())
  }

  const {kind, options = {}} = question
  for (let page: PageOptions | undefined = {}; page; ) {
    let answer: Answer | Fault
    try {
      answer = await ask(kind, {...options, ...page})
    } catch (error) {
      const problem = describeFailure(error as Error)
      // An old server has no responder for a new endpoint, but does answer VARZ.
      const isOld = problem === STOPPED && (await ask('VARZ', {}).then(Boolean, () => false))
      if (!isOld) yield {server: name, problem}
      return
    }

    if (isFault(answer)) {
      yield {...answer, server: name}
      return
    }

    const {isUsed, next, problem} = planNextPage(question, answer.data, page)
    if (isUsed) yield answer
    if (problem) yield {server: name, problem}
    page = next
  }
}

function describeFailure(error: Error): string {
  if ((error.cause as Error | undefined)?.name === 'NoResponders') return STOPPED
  return error.name === 'TimeoutError' ? NO_ANSWER : describeError(error).message
}

/**
 * Sends a command to one server.
 *
 * @throws CliError if the server refuses it (1) or does not support it (7)
 */
export async function commandServer(
  nc: NatsConnection,
  {id, name, ver}: Pick<ServerInfo, 'id' | 'name' | 'ver'>,
  command: 'RELOAD' | 'KICK',
  options: object,
  timeout: number,
): Promise<Json> {
  const reply = await nc
    .request(`$SYS.REQ.SERVER.${id}.${command}`, toJson(options), {timeout})
    .catch((error) => {
      if (error.cause?.name !== 'NoResponders') throw error
      throw new CliError(`server ${name} (${ver}) does not support ${command}`, {
        exitCode: ExitCode.NoResponders,
        hint: 'this needs nats-server 2.10 or later',
      })
    })

  const answer = parseJson(reply.string())
  if (!isObject(answer)) throw new CliError(`cannot read the response of server ${name}`)
  if (answer.error) {
    throw new CliError(`server ${name}: ${conform(answer.error, {description: ''}).description}`)
  }

  return answer
}

export type SubjectPermissions = {allow?: string[] | null; deny?: string[] | null}

export type Permissions = {
  publish?: SubjectPermissions | null
  subscribe?: SubjectPermissions | null
  /** Maximum number of responses to a request, and for how many nanoseconds. */
  responses?: {max?: number; ttl?: number} | null
}

type UserInfo = {
  user?: string
  account?: string
  account_name?: string
  expires?: number
  permissions?: Permissions | null
}

/**
 * The user of a connection; empty if the server does not support this (before 2.10) or does not
 * permit it.
 */
export async function userInfo(nc: NatsConnection): Promise<UserInfo> {
  try {
    const answer = parsePlainJson(
      (await nc.request('$SYS.REQ.USER.INFO', '', {timeout: 1000})).string(),
    )
    return isObject(answer) && isObject(answer.data) ? (answer.data as UserInfo) : {}
  } catch {
    return {}
  }
}
