import {CliError, ExitCode, MissingArgument, NotFoundError} from '#core/base/errors.ts'
import type {PeerInfo} from '#core/jetstream/api/cluster.ts'
import type {RaftGroup} from '#core/jetstream/cluster/step-down.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {ServerResponse} from './answer.ts'
import {fitToModel} from './conform.ts'
import {collectAnswers, type Servers} from './servers.ts'

/**
 * The Raft group of all servers with JetStream, in one cluster or several joined by gateways. Its
 * leader places all streams.
 */
export type MetaGroup = {
  name: string
  leader: string
  peer: string
  replicas: (PeerInfo & {peer: string})[]
}

const META = {name: '', leader: '', peer: '', replicas: [{name: '', peer: ''}]}

/** @param answer a JSZ response */
export function isMetaLeader({server, data}: ServerResponse): boolean {
  const {leader} = fitToModel(data.meta_cluster, META)
  return leader !== '' && leader === server.name
}

/**
 * The group as its leader reports it; undefined without a leader.
 *
 * @param answers JSZ responses of all servers
 * @throws CliError if there are several groups, such as a hub and its leaf nodes: any of them could
 *   handle a request
 */
export function findMetaGroup(answers: ServerResponse[]): MetaGroup | undefined {
  const led = answers.filter(isMetaLeader).map(({data}) => fitToModel(data.meta_cluster, META))
  if (led.length <= 1) return led[0]

  const names = led.map(({name, leader}) => `${leader} (cluster ${name})`).toSorted()
  throw new CliError(`there are ${led.length} JetStream meta leaders: ${names.join(', ')}`, {
    exitCode: ExitCode.Conflict,
    hint: 'nothing was changed, because these clusters share a system account and any of them could handle the request. If they have domains, choose one with --js-domain',
  })
}

/**
 * Requests the group, and the names of its running servers.
 *
 * @param options `domain` selects a JetStream domain if the system account spans several
 * @throws CliError if there is not exactly one leader
 */
export async function readMetaGroup(
  servers: Servers,
  {domain, ...options}: {expect?: number; maxSilence?: number; domain?: string} = {},
): Promise<MetaGroup & {running: string[]}> {
  const all = await collectAnswers(servers, {kind: 'JSZ', ...options})
  return toMetaGroup(
    all.answers.filter(({server}) => domain === undefined || server.domain === domain),
  )
}

/** As readMetaGroup, from JSZ responses. */
export function toMetaGroup(answers: ServerResponse[]): MetaGroup & {running: string[]} {
  const group = findMetaGroup(answers)
  if (group) return {...group, running: answers.map(({server}) => server.name)}
  if (answers.some(({data}) => data.meta_cluster)) {
    throw new CliError('the JetStream cluster has no leader', {
      hint: 'start its missing servers; if most are lost for good, see nats server cluster rescue --help',
    })
  }

  throw new CliError('there is no JetStream cluster here', {
    hint: 'a single server has no meta leader',
  })
}

/**
 * The server that is given by its name or peer id, or selected from a list.
 *
 * @throws NotFoundError; UsageError if none is given without a terminal
 */
export async function pickMember(
  group: MetaGroup,
  given: string | undefined,
): Promise<{name: string; peer: string}> {
  const members = [{name: group.leader, peer: group.peer}, ...group.replicas]
  const names = members.map(({name}) => name)
  const hint = `its servers are ${names.join(', ')}`
  if (given === undefined && !canAsk()) {
    throw new MissingArgument('missing argument SERVER', hint)
  }

  const wanted = given ?? (await pickName('Select a Server', names.toSorted()))
  const found = members.find(({name, peer}) => name === wanted || peer === wanted)
  if (!found) throw new NotFoundError(`the JetStream cluster has no server ${wanted}`, hint)
  return found
}

/**
 * The group for `stepDown`.
 *
 * @param expect number of running servers
 */
export const metaLeadership = (servers: Servers, expect: number): RaftGroup => ({
  title: 'the JetStream cluster',
  requesting: (old, size) => `Requesting leader step down of "${old}" in a ${size} peer RAFT group`,
  subject: 'META.LEADER.STEPDOWN',
  cluster: () => readMetaGroup(servers, {expect}),
})
