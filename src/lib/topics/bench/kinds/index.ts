import type {BenchmarkSettings, ClientRole} from '../plan/plan.ts'
import {jsConsume} from './js-consume.ts'
import {jsFetch} from './js-fetch.ts'
import {jsGetBatch} from './js-get-batch.ts'
import {jsGetSync} from './js-get-sync.ts'
import {jsOrdered} from './js-ordered.ts'
import {jsPubAsync} from './js-pub-async.ts'
import {jsPubAtomic} from './js-pub-atomic.ts'
import {jsPubFast} from './js-pub-fast.ts'
import {jsPubSync} from './js-pub-sync.ts'
import {jsPubsub} from './js-pubsub.ts'
import type {BenchmarkKind} from './kind.ts'
import {kvGet} from './kv-get.ts'
import {kvPut} from './kv-put.ts'
import {latency} from './latency.ts'
import {objectGet} from './object-get.ts'
import {objectPut} from './object-put.ts'
import {pub} from './pub.ts'
import {pubsub} from './pubsub.ts'
import {serviceRequest} from './service-request.ts'
import {serviceServe} from './service-serve.ts'
import {sub} from './sub.ts'

const all = {
  pub,
  sub,
  pubsub,
  latency,
  'service request': serviceRequest,
  'service serve': serviceServe,
  'js pub sync': jsPubSync,
  'js pub async': jsPubAsync,
  'js pub atomic': jsPubAtomic,
  'js pub fast': jsPubFast,
  'js pubsub': jsPubsub,
  'js ordered': jsOrdered,
  'js consume': jsConsume,
  'js fetch': jsFetch,
  'js get sync': jsGetSync,
  'js get batch': jsGetBatch,
  'kv put': kvPut,
  'kv get': kvGet,
  'object put': objectPut,
  'object get': objectGet,
}

/** The name of a kind is its command: `bench js pub async`. */
export type BenchKindName = keyof typeof all

export const kinds: {[kind in BenchKindName]: BenchmarkKind} = all

export const KINDS = Object.keys(all) as BenchKindName[]

/** A benchmark as JSON, from flags or a plan file. */
export type BenchmarkPlan = {kind: BenchKindName} & BenchmarkSettings

/** The plan decides, so that this also works for results that were saved without `loss_measured`. */
export const measuresLoss = (plan: BenchmarkPlan): boolean =>
  kinds[plan.kind].measuresLoss?.(plan) ?? false

export const countsDuplicates = (plan: BenchmarkPlan): boolean =>
  measuresLoss(plan) || (kinds[plan.kind].countsDuplicates?.(plan) ?? false)

/** The title of the publishers or subscribers of a kind that has both. */
export const getGroupTitle = (kind: BenchKindName, role: ClientRole): string =>
  `${kinds[kind].groupTitle ?? 'Core NATS'} ${role}`
