// Divides a benchmark among its clients. Each client has a number, a role such as `publisher`, and
// for each run a share: how many messages it handles, from which message number, and at what rate.

import type {ClientRole, GroupMember, Share} from '../plan/plan.ts'
import {type BenchKindName, type BenchmarkPlan, kinds} from './index.ts'

/**
 * The role of each client, by its number. Clients that split the messages get at least one message
 * each.
 */
export function assignRoles(plan: BenchmarkPlan): ClientRole[] {
  const {clients, subscribers} = kinds[plan.kind]
  const clientCount =
    clients.distribution === 'split'
      ? Math.min(plan.clients, plan.messages ?? Infinity)
      : plan.clients
  const subscriberRoles = subscribers
    ? Array<ClientRole>(plan.subscribers!).fill(subscribers.role)
    : []
  return [...Array<ClientRole>(clientCount).fill(clients.role), ...subscriberRoles]
}

/** The clients whose messages are counted: the subscribers, if there are any. */
export const getMeasuredClients = (kind: BenchKindName) =>
  kinds[kind].subscribers ?? kinds[kind].clients

/** Whether each client with this role sends its own part of the messages or requests. */
export function splitsMessages({kind}: BenchmarkPlan, role: ClientRole): boolean {
  const {clients} = kinds[kind]
  return clients.distribution === 'split' && role === clients.role
}

/** The number of messages that the measured clients handle in a run, if it is known. */
export function countExpectedMessages(plan: BenchmarkPlan): number | undefined {
  const {kind, messages, clients, subscribers} = plan
  if (messages === undefined) return undefined
  const eachGetsAll = getMeasuredClients(kind).distribution === 'each'
  return eachGetsAll ? messages * (subscribers ?? clients) : messages
}

/** The instruction to prepare one run, which is sent to all threads and agents. */
export type RunOrder = {
  /** From 0; -1 is the warm-up. */
  number: number
  /** By the number of the client. */
  shares: Share[]
  /** For agents: by how many milliseconds the coordinator's clock is ahead. */
  shift?: number
}

/** Lowers the number of messages to those that the stream has. */
export const limitMessages = (plan: BenchmarkPlan, available = Infinity): BenchmarkPlan =>
  plan.messages === undefined || plan.messages <= available ? plan : {...plan, messages: available}

/**
 * Describes a run for the clients. The warm-up (-1) ends after its duration, not after a number of
 * messages.
 */
export function createRunOrder(plan: BenchmarkPlan, number: number, roles: ClientRole[]): RunOrder {
  return {number, shares: assignShares(number < 0 ? {...plan, messages: undefined} : plan, roles)}
}

export const getRunDuration = (
  {warmup, duration}: BenchmarkPlan,
  number: number,
): number | undefined => (number < 0 ? warmup : duration)

/**
 * The number of messages that `members` may receive together. They count it down in shared memory
 * (`MessagePool`), so each machine has its own pool, with an equal part for each of its clients.
 */
export function countPoolMessages(
  {messages}: BenchmarkPlan,
  runNumber: number,
  members: GroupMember[],
  totalClients: number,
): number {
  if (messages === undefined || runNumber < 0) return Infinity
  const part = ({client}: GroupMember) =>
    Math.floor(messages / totalClients) + (client < messages % totalClients ? 1 : 0)
  return members.reduce((sum, member) => sum + part(member), 0)
}

/**
 * The share of each client, by number. When clients split the messages, their parts are
 * consecutive.
 */
export function assignShares(plan: BenchmarkPlan, roles: ClientRole[]): Share[] {
  const {rate, duration} = plan
  // Only send the messages that are due within the duration.
  const due = rate && duration ? Math.ceil((rate * duration) / 1000) : Infinity
  const total = Math.min(plan.messages ?? Infinity, due)
  const {subscribers} = kinds[plan.kind]
  const splits = (role: ClientRole) => splitsMessages(plan, role)
  const senders = roles.filter(splits).length
  let first = 0
  let sender = 0

  return roles.map((role) => {
    // Subscribers of the benchmark's own publishers learn only later how many messages were sent.
    if (!splits(role)) return {first: 0, count: subscribers ? Infinity : total}

    const isEndless = total === Infinity
    const count = isEndless
      ? Infinity
      : Math.floor(total / senders) + (sender < total % senders ? 1 : 0)
    const share: Share = {
      first: isEndless ? chooseFirstNumber(plan, sender / senders, sender) : first,
      count,
    }
    if (rate) {
      share.rate = rate / senders
      // The clients take turns within an interval, instead of all sending at the same moment.
      share.phase = (sender + 1) / senders
    }
    first += count
    sender++
    return share
  })
}

/**
 * The number of a client's first message if the total number of messages is unknown. The remainder
 * of a number selects the subject of --multisubject, so each client starts at another subject.
 *
 * @param subjectFraction how far into the list of subjects the client starts, from 0 to 1
 */
function chooseFirstNumber(
  {subjects = 1}: BenchmarkPlan,
  subjectFraction: number,
  sender: number,
): number {
  const first = sender * NUMBERS_PER_CLIENT
  return first - (first % subjects) + Math.floor(subjectFraction * subjects)
}

/** More than a client sends in a run, so that the numbers of two clients do not overlap. */
const NUMBERS_PER_CLIENT = 1e11

/** About what the subjects and headers add to a message. */
const FRAMING_BYTES = 128

/** The bytes per millisecond of a client; 0 without a rate. A subscriber gets all messages. */
export const estimateScheduledBytes = ({rate = 0, size}: BenchmarkPlan, share: Share): number =>
  ((share.rate ?? rate) * (size + FRAMING_BYTES)) / 1000
