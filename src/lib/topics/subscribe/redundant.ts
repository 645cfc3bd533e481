// Each rule names `flags` that have no effect: if one of `beside` is given too, or if none of
// `needs` is. A rule with both applies only if both are true. Such a flag is a usage error. With
// NATS_COMPAT=go it is ignored instead, and the flag in `beside` keeps its effect.
import type {RedundantFlags} from '#core/flags/redundant.ts'

/** The first of these that is given counts. */
const STARTS = ['start-sequence', 'last', 'all', 'new', 'since', 'last-per-subject']
const STREAM = [...STARTS, 'stream', 'durable', 'direct']
const REPORTS = ['report-subjects', 'report-subscriptions']
const TIMES = ['timestamp', 'delta-time']
const WITHOUT_BODY = ['headers-only', 'subjects-only']

export const redundantFlags: RedundantFlags[] = [
  // The rule for the first start has an empty `beside`, and never applies.
  ...STARTS.map((name, i) => ({
    flags: [name],
    beside: STARTS.slice(0, i),
    why: 'give only one starting point',
  })),
  {
    flags: ['raw', 'translate', ...WITHOUT_BODY, ...TIMES],
    beside: [...REPORTS, 'graph'],
    why: 'a report or graph shows no messages',
  },
  {flags: [...WITHOUT_BODY, ...TIMES], beside: ['raw'], why: '--raw prints only bodies'},
  {flags: TIMES, beside: ['dump'], why: '--dump saves messages without a time'},
  {flags: ['headers-only'], beside: ['subjects-only'], why: '--subjects-only prints no headers'},
  {flags: ['translate'], beside: WITHOUT_BODY, why: 'no bodies are printed'},
  {
    flags: ['report-top'],
    needs: {what: 'a report', anyOf: REPORTS},
    why: 'add --report-subjects or --report-subscriptions',
    defaults: {'report-top': 10},
  },
  {
    flags: ['terminate-at-end'],
    needs: {what: 'a stream', anyOf: STREAM},
    why: 'add --all, --stream or another starting point',
  },
  {
    flags: ['ack'],
    beside: STREAM,
    needs: {what: 'a consumer', anyOf: ['durable']},
    why: 'add --stream and --durable',
  },
]
