import type {ClientRole, GroupMember, Share} from '../plan/plan.ts'
import {type BenchKindName, type BenchmarkPlan, kinds} from './index.ts'

/**
 * The role of each client, by its number. Clients that split the messages get at least one message
 * each.
 */
export function assignRoles(plan: BenchmarkPlan): ClientRole[] {
  const {clients, subscribers} = kinds[plan.kind]
  const most =
    clients.distribution === 'split'
      ? Math.min(plan.clients, plan.messages ?? Infinity)
      : plan.clients
  const others = subscribers ? Array<ClientRole>(plan.subscribers!).fill(subscribers.role) : []
  return [...Array<ClientRole>(most).fill(clients.role), ...others]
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
export function countExpectedMessages({
  kind,
  messages,
  clients,
  subscribers = clients,
}: BenchmarkPlan): number | undefined {
  return messages && messages * (getMeasuredClients(kind).distribution === 'each' ? subscribers : 1)
}

export type RunOrder = {
  /** From 0; -1 is the warm-up. */
  number: number
  shares: Share[]
  /** For agents: by how many milliseconds the coordinator's clock is ahead. */
  shift?: number
}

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
 * The number of messages in the pool that `members` share: all clients, or those of one machine.
 */
export function countPoolMessages(
  {messages}: BenchmarkPlan,
  number: number,
  members: GroupMember[],
  all: number,
): number {
  if (messages === undefined || number < 0) return Infinity
  const part = ({client}: GroupMember) =>
    Math.floor(messages / all) + (client < messages % all ? 1 : 0)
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
  const sharing = roles.filter(splits).length
  let first = 0
  let place = 0

  return roles.map((role) => {
    // Subscribers in the same benchmark are informed later how many messages were sent.
    if (!splits(role)) return {first: 0, count: subscribers ? Infinity : total}

    const endless = total === Infinity
    const count = endless
      ? Infinity
      : Math.floor(total / sharing) + (place < total % sharing ? 1 : 0)
    const share: Share = {first: endless ? firstNumber(plan, place / sharing, place) : first, count}
    if (rate) Object.assign(share, {rate: rate / sharing, phase: (place + 1) / sharing})
    first += count
    place++
    return share
  })
}

/** The number of a client's first message if the total number of messages is unknown. */
function firstNumber({subjects = 1}: BenchmarkPlan, part: number, place: number): number {
  const first = place * NUMBERS_PER_CLIENT
  return first - (first % subjects) + Math.floor(part * subjects)
}

const NUMBERS_PER_CLIENT = 1e11

/** About what the subjects and headers add to a message. */
const FRAMING_BYTES = 128

/** The bytes per millisecond of a client; 0 without a rate. A subscriber gets all messages. */
export const estimateScheduledBytes = ({rate = 0, size}: BenchmarkPlan, share: Share): number =>
  ((share.rate ?? rate) * (size + FRAMING_BYTES)) / 1000
