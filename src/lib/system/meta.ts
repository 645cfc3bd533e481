import {CliError, ExitCode, UsageError} from '../base/errors.ts'
import {describeSource, type Settings} from '../connection/settings.ts'
import type {PeerInfo} from '../jetstream/cluster-info.ts'
import type {RaftGroup} from '../jetstream/step-down.ts'
import type {Answer} from './answer.ts'
import {conform} from './conform.ts'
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

/**
 * The group as its leader reports it; undefined without a leader.
 *
 * @param answers JSZ responses of all servers
 * @throws CliError if there are several groups, such as a hub and its leaf nodes: any of them could
 *   handle a request
 */
export function findMetaGroup(answers: Answer[]): MetaGroup | undefined {
  const led = answers.flatMap(({server, data}) => {
    const meta = conform(data.meta_cluster, META)
    return meta.leader !== '' && meta.leader === server.name ? [meta] : []
  })
  if (led.length <= 1) return led[0]

  const names = led.map(({name, leader}) => `${leader} (cluster ${name})`).toSorted()
  throw new CliError(`there are ${led.length} JetStream meta leaders: ${names.join(', ')}`, {
    exitCode: ExitCode.Conflict,
    hint: 'their clusters share a system account, so any of them could handle the request; nothing was changed',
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
  const answers = all.answers.filter(({server}) => domain === undefined || server.domain === domain)
  const group = findMetaGroup(answers)
  if (group) return {...group, running: answers.map(({server}) => server.name)}
  if (answers.some(({data}) => data.meta_cluster)) {
    throw new CliError('the JetStream cluster has no leader')
  }

  throw new CliError('there is no JetStream cluster here', {
    hint: 'a single server has no meta leader',
  })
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

/** Refuses a JetStream domain or API prefix, which would send requests to a different group. */
export function refuseForeignApi(settings: Settings): void {
  for (const name of ['js-domain', 'js-api-prefix'] as const) {
    const setting = settings[name]
    if (!setting) continue
    const problem = `${describeSource(setting, name)}: the system account only has the JetStream API of its own cluster`
    throw new UsageError(problem, 'remove it, and connect to a server of the intended cluster')
  }
}
