// Reads the facts for `audit analyze` from an archive. A part is a kind of data that an archive may
// lack, such as its streams. A check whose part is missing is skipped.

import {NotFoundError} from '#core/base/errors.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import type {Metadata} from '#core/system-api/archive-format.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {ServerQuestion, Servers} from '#core/system-api/servers.ts'
import {type Space, space} from '../server-facts.ts'
import {readSystem, type System} from '../system/system.ts'

const JETSTREAM_PARTS = ['streams', 'consumers'] as const
/** The parts of an archive that checks need, by the question that they answer. */
const PARTS_BY_QUESTION = {
  VARZ: ['variables of servers'],
  HEALTHZ: ['health reports'],
  LEAFZ: ['leaf nodes'],
  JSZ: JETSTREAM_PARTS,
} as const
export type Part =
  (typeof PARTS_BY_QUESTION)[keyof typeof PARTS_BY_QUESTION][number] | 'certificates' | 'accounts'

/** Parts that are missing although there are answers, by the option that excluded them. */
const EXCLUDED_PARTS: {[option: string]: readonly Part[]} = {
  details: JETSTREAM_PARTS,
  streams: JETSTREAM_PARTS,
  consumers: ['consumers'],
}

export type AuditFacts = System & {
  /** The parts that the archive has. */
  parts: Set<Part>
  /** When the archive was gathered, in milliseconds since the epoch. */
  captured: number
  /**
   * For each account: its connections on all servers, and the highest number of subscriptions of
   * one connection.
   */
  limits: {name: string; connections: Space; subscriptions: Space}[]
  /** Leaf nodes, and the servers that they are connected to. */
  leaves: {server: string; name: string}[]
}

export async function readFacts(
  archive: Pick<Servers, 'ask'>,
  metadata: Metadata,
): Promise<AuditFacts> {
  const parts = new Set<Part>()
  const missingServers: AnswerFault[] = metadata.problems.filter((problem) => problem.silent)
  /**
   * Reads the answers to a question, if the archive has any, and adds their parts to `parts`.
   * Returns the missing servers for one question only, so that each is reported once.
   */
  const ask = async (
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
    partsOfAnswer = getParts(question),
  ) => {
    try {
      await archive.ask(question, read)
      for (const part of partsOfAnswer) parts.add(part)
    } catch (error) {
      if (!(error instanceof NotFoundError)) throw error
    }
    return question.kind === 'VARZ' ? missingServers : []
  }

  const system = await readSystem(ask)
  if (system.servers.some(({certificates}) => certificates.length > 0)) parts.add('certificates')
  const leaves: AuditFacts['leaves'] = []
  await ask({kind: 'LEAFZ'}, ({server, data}) => {
    for (const {name} of fitToModel(data.leafs, [{name: ''}])) {
      leaves.push({server: server.name, name})
    }
  })

  const limits = await readLimits(ask)
  for (const part of metadata.left_out.flatMap((option) => EXCLUDED_PARTS[option] ?? [])) {
    parts.delete(part)
  }

  return {
    ...system,
    parts,
    captured: Date.parse(metadata.capture_timestamp) || Date.now(),
    limits,
    leaves,
  }
}

const getParts = ({kind}: ServerQuestion): readonly Part[] =>
  kind in PARTS_BY_QUESTION ? PARTS_BY_QUESTION[kind as keyof typeof PARTS_BY_QUESTION] : []

type Ask = (
  question: ServerQuestion,
  read: (answer: ServerResponse) => void,
  parts?: Part[],
) => Promise<unknown>

const ACCOUNT = {client_connections: 0, decoded_jwt: {nats: {limits: {conn: 0, subs: 0}}}}

/** Servers only report the limits of accounts with a JWT. */
async function readLimits(ask: Ask): Promise<AuditFacts['limits']> {
  const names = new Set<string>()
  await ask({kind: 'ACCOUNTZ'}, ({data}) => {
    for (const name of fitToModel(data.accounts, [''])) names.add(name)
  })

  const accounts = new Map<string, AuditFacts['limits'][number]>()
  for (const name of names) {
    const read = ({data}: ServerResponse) => {
      const {client_connections: connections, decoded_jwt} = fitToModel(
        data.account_detail,
        ACCOUNT,
      )
      const {conn, subs} = decoded_jwt.nats.limits
      const {used} = accounts.get(name)?.connections ?? {used: 0}
      accounts.set(name, {
        name,
        connections: space(used + connections, conn),
        // The usage comes from the list of connections, below.
        subscriptions: space(0, subs),
      })
    }
    await ask({kind: 'ACCOUNTZ', options: {account: name}}, read, ['accounts'])
  }

  await ask({kind: 'CONNZ'}, ({data}) => {
    for (const {account, subscriptions} of fitToModel(data.connections, [
      {account: '', subscriptions: 0},
    ])) {
      const busiest = accounts.get(account)?.subscriptions
      if (busiest) busiest.used = Math.max(busiest.used, subscriptions)
    }
  })
  return [...accounts.values()]
}
