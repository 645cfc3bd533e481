// What only the plans of all streams together show: how mirrors and sources fit their origins.

import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readOrigin, type StreamConfig} from '#core/jetstream/api/streams.ts'
import {findOriginWarnings} from '#core/jetstream/change/warnings.ts'
import {shortList} from '#core/output/human.ts'
import {copiesFrom, sortByNeeds} from '../order.ts'
import {describeSkipping, hasStarted} from './mirrors.ts'
import {findOriginEnd} from './origin.ts'
import type {RestorePlan} from './plan.ts'
import {describeHole, planSource} from './sources.ts'

/**
 * Plans the sources of all streams, and returns the warnings about sources and mirrors. It sets
 * `originEnd` of the sources whose headers are to be rewritten.
 *
 * @param plans in the order of the restore
 * @param laterNames the streams whose backups may be restored next
 */
export async function planCopies(api: JetStreamApi, plans: RestorePlan[], laterNames: string[]) {
  const configs = plans.map(({backup}) => backup.config)
  const findPlanned = (name: string) =>
    laterNames.includes(name) ? {hasConsumers: true} : undefined
  const warnings: string[] = []
  for (const plan of plans) {
    const {config} = plan.backup
    const texts = new Set<string>()
    const mirrorWarning = await checkMirror(api, plan, plans)
    if (mirrorWarning) texts.add(mirrorWarning)
    for (const position of plan.sources) {
      const sourcePlan = await planSource(api, position, plan, plans)
      if (sourcePlan.headers === 'rewrite') position.originEnd = sourcePlan.originEnd
      if (sourcePlan.warning) texts.add(sourcePlan.warning)
    }

    const title = `Stream ${config.name}`
    // One of the texts may already say that an origin is missing.
    if (texts.size === 0) {
      warnings.push(...(await findOriginWarnings(api, title, config, undefined, findPlanned)))
    }
    for (const text of texts) {
      const names = shortList(listAllCopies(config, configs).map(({name}) => name)).join(', ')
      warnings.push(`${title}: ${text}${names && `. This also affects ${names}`}`)
    }
  }
  return warnings
}

/** The streams that copy from a stream, directly or through others. */
function listAllCopies(stream: StreamConfig, configs: StreamConfig[]): StreamConfig[] {
  const listCopies = (origin: StreamConfig) => configs.filter((one) => copiesFrom(one, origin))
  return sortByNeeds([stream], listCopies).filter((other) => other !== stream)
}

/** Warns if a mirror will lack messages that its origin has deleted, or will skip new ones. */
async function checkMirror(api: JetStreamApi, {backup}: RestorePlan, plans: RestorePlan[]) {
  const {config, state} = backup
  if (!config.mirror || !hasStarted(backup)) return undefined

  const originPlan = plans.find((plan) => copiesFrom(config, plan.backup.config))
  const origin = originPlan?.backup ?? (await readOrigin(api, config.mirror)).origin
  if (!origin) return undefined

  const hole = state.last_seq > 0 ? describeHole(config.mirror, state.last_seq, origin) : undefined
  if (hole) return hole
  // An origin that is a mirror gets the missing sequences again.
  if (origin.config.mirror) return undefined

  // An existing origin may have new messages, which hide that it ended before the mirror.
  const isLive = !originPlan && !config.mirror.external?.api
  const liveEnd = isLive
    ? await api.safetyCheck((api) => findOriginEnd(api, origin, backup))
    : undefined
  const end = liveEnd ?? origin.state.last_seq
  if (state.last_seq <= end) return undefined
  return `the mirror is at sequence ${state.last_seq}, and its origin ${origin.config.name} ended at ${end}: ${describeSkipping(backup, origin, end)}`
}
