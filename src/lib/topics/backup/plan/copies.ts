// What only the plans of all streams together show: how mirrors and sources fit their origins.

import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readOrigin, type StreamConfig} from '#core/jetstream/api/streams.ts'
import {findMissingOrigins} from '#core/jetstream/change/warnings.ts'
import {shortList} from '#core/output/human.ts'
import {copiesFrom, sortByNeeds} from '../order.ts'
import {describeSkipping, hasStarted} from './mirrors.ts'
import type {RestorePlan} from './plan.ts'
import {describeHole, findOriginEnd, planSource} from './sources.ts'

/**
 * Plans the sources of all streams, and returns the warnings about sources and mirrors.
 *
 * @param plans in the order of the restore
 * @param laterNames the streams whose backups may be restored next
 */
export async function planCopies(api: JetStreamApi, plans: RestorePlan[], laterNames: string[]) {
  const configs = plans.map(({backup}) => backup.config)
  const listCopies = (origin: StreamConfig) => configs.filter((one) => copiesFrom(one, origin))
  const warnings: string[] = []
  for (const plan of plans) {
    const {config} = plan.backup
    const findings = [await checkMirror(api, plan, plans)]
    for (const position of plan.sources) findings.push(await planSource(api, position, plan, plans))

    if (!findings.some(Boolean)) {
      warnings.push(
        ...(await findMissingOrigins(api, `Stream ${config.name}`, config, undefined, laterNames)),
      )
    }

    for (const text of new Set(findings.filter(Boolean))) {
      const affected = sortByNeeds([config], listCopies).filter((other) => other !== config)
      const names = shortList(affected.map(({name}) => name)).join(', ')
      warnings.push(`Stream ${config.name}: ${text}${names && `. This also affects ${names}`}`)
    }
  }
  return warnings
}

async function checkMirror(api: JetStreamApi, {backup}: RestorePlan, plans: RestorePlan[]) {
  const {config, state} = backup
  if (!config.mirror || !hasStarted(backup)) return undefined

  const originPlan = plans.find((plan) => copiesFrom(config, plan.backup.config))
  const origin = originPlan?.backup ?? (await readOrigin(api, backup))
  if (!origin) return undefined
  const hole = state.last_seq > 0 && describeHole(config.mirror, state.last_seq, origin)
  // An origin that is a mirror gets the missing sequences again.
  if (hole || origin.config.mirror) return hole || undefined

  const isLive = !originPlan && !config.mirror.external?.api
  const liveEnd = isLive
    ? await api.safetyCheck((api) => findOriginEnd(api, origin, backup))
    : undefined
  const end = liveEnd ?? origin.state.last_seq
  if (state.last_seq <= end) return undefined
  return `the mirror is at sequence ${state.last_seq}, and its origin ${origin.config.name} ended at ${end}: ${describeSkipping(backup, origin, end)}`
}
