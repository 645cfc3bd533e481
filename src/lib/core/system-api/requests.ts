// This file sends requests to a single server. The system account has a subject for each server,
// with its id. Other users have only the subject of all servers, and select one by its name in the
// body. The problem of one server is usually returned as an `AnswerFault` instead of being thrown,
// so that a command can go on with the other servers.

import type {NatsConnection} from '@nats-io/nats-core'
import {
  CliError,
  describeError,
  ExitCode,
  isUnanswered,
  markAsPendingChange,
} from '#core/base/errors.ts'
import {isObject, type Json, parseJson, toJson} from '#core/base/json.ts'
import type {Connection} from '#core/wire/connection.ts'
import {
  type AnswerFault,
  isFault,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerInfo,
  type ServerResponse,
  STOPPED,
} from './answer.ts'
import {fitToModel} from './conform.ts'
import {DetailReader} from './details.ts'
import {chooseHeaders, explainSilence, readResponse} from './large.ts'
import {createRepeatFilter, type PageOptions, planNextPage} from './paging.ts'
import {getRequestSubject, type ServerQuestion, withSelection} from './servers.ts'

/**
 * Requests monitoring data from one server, page by page to limit memory. If the details of a page
 * could be too large, it first asks for the page without them, and then fetches them in parts. A
 * server that is too old for the request yields nothing.
 *
 * @param timeout for each response, in milliseconds
 * @param tooLargeEntries the details that were too large in earlier calls, and are not asked again
 * @returns the responses; no more follow after a fault
 */
export async function* requestPagesById(
  nc: NatsConnection,
  server: ServerInfo,
  question: ServerQuestion,
  timeout: number,
  tooLargeEntries = new Set<string>(),
) {
  const ask = (options: object) => requestById(nc, server, {...question, options}, timeout)
  const details = DetailReader.createIfNeeded(nc, question, tooLargeEntries)
  const {options} = details?.outlineQuestion ?? question

  const withoutRepeats = createRepeatFilter(question)

  for (let page: PageOptions | undefined = {}; page;) {
    const answer = await ask({...options, ...page})
    if (isFault(answer)) {
      // An old server has no responder for a new endpoint, but does answer VARZ.
      const isOld =
        answer.problem === STOPPED &&
        !isFault(await requestById(nc, server, {kind: 'VARZ'}, timeout))
      if (!isOld) yield answer
      return
    }

    const {isUsed, next, problem} = planNextPage(question, answer.data, page)
    if (isUsed) {
      const withDetails = details ? await details.fetchDetails(answer, page, ask) : answer
      yield withoutRepeats(withDetails)
      if (isFault(withDetails)) return
    }
    if (problem) yield {server: server.name, problem}
    page = next
  }
}

/**
 * Sends one request on the subject of a server.
 *
 * @returns a fault for an error response, or for a timeout that may be due to a response that is
 *   too large for a leaf node connection
 * @throws as nats.js for any other request without a response
 */
export async function requestByIdOrThrow(
  nc: NatsConnection,
  server: ServerInfo,
  question: ServerQuestion,
  timeout: number,
): Promise<ServerResponse | AnswerFault> {
  const subject = `$SYS.REQ.SERVER.${server.id}.${question.kind}`
  const headers = chooseHeaders(nc, question)
  try {
    return readResponse(
      await nc.request(subject, toJson(question.options ?? {}), {timeout, headers}),
    )
  } catch (error) {
    // `explainSilence` blames the size only for a long list from a server outside our cluster.
    const fault = {server: server.name, problem: explainSilence(nc, server, question)}
    if ((error as Error).name === 'TimeoutError' && mayBeTooLarge(fault)) return fault
    throw error
  }
}

/** As `requestByIdOrThrow`, but every failure is a fault. */
export async function requestById(
  nc: NatsConnection,
  server: ServerInfo,
  question: ServerQuestion,
  timeout: number,
): Promise<ServerResponse | AnswerFault> {
  const answer = await requestByIdOrThrow(nc, server, question, timeout).catch((error: Error) => ({
    problem: describeFailure(error),
  }))
  return isFault(answer) ? {...answer, server: server.name} : answer
}

/**
 * As `requestById`, on the subject of all servers, which is the only one that some users have.
 * Several servers can respond, because names need not be unique, and older servers also match a
 * part of their name. The first response that can be from the right server is the result.
 */
export async function requestByName(
  nc: NatsConnection,
  server: ServerInfo,
  question: ServerQuestion,
  timeout: number,
): Promise<ServerResponse | AnswerFault> {
  const {name, id} = server
  const body = toJson(withSelection(question.options ?? {}, {name}))
  const options = {timeout, headers: chooseHeaders(nc, question)}
  try {
    return await (nc as Connection).requestAmong<ServerResponse | AnswerFault>(
      getRequestSubject(question.kind),
      body,
      options,
      (message, finishWith) => {
        const answer = readResponse(message)
        if (isFault(answer)) {
          // A fault has no id, and may have no name either.
          const mayBeFromServer = (answer.server ?? name) === name
          if (mayBeFromServer) finishWith({...answer, server: name})
        } else if (answer.server.id === id) {
          finishWith(answer)
        }
      },
    )
  } catch (error) {
    const problem = describeFailure(error as Error)
    return {
      server: name,
      problem: problem === NO_ANSWER ? explainSilence(nc, server, question) : problem,
    }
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
      // Without a response, the server may still carry out the command, and the error says so.
      if (isUnanswered(error)) throw markAsPendingChange(error)
      if (error.cause?.name !== 'NoResponders') throw error
      throw new CliError(`server ${name} (${ver}) does not support ${command}`, {
        exitCode: ExitCode.NoResponders,
        hint: 'this needs nats-server 2.10 or later',
      })
    })

  const answer = parseJson(reply.string())
  if (!isObject(answer)) throw new CliError(`cannot read the response of server ${name}`)
  if (answer.error) {
    throw new CliError(`server ${name}: ${fitToModel(answer.error, {description: ''}).description}`)
  }

  return answer
}
