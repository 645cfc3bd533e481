import {Counter, Gauge, Registry} from '@prometheus-io/client'
import type {Integer} from '#core/base/integers.ts'
import {formatStatus, NAMESPACE} from './render.ts'
import {type CheckResult, CODES, findWorstLevel} from './run.ts'

type Labels = {[name: string]: string}
/** A value of a metric. A counter only goes up, and its name ends with `_total`. */
export type MetricSample = {
  name: string
  help: string
  value: Integer
  labels?: Labels
  isCounter?: boolean
}

/**
 * Formats results for Prometheus. A new registry each time removes the values of earlier results.
 */
export async function renderMetrics(
  results: CheckResult[],
  namespace = NAMESPACE,
  more: MetricSample[] = [],
): Promise<string> {
  const samples = [...results.flatMap(toSamples), ...more]
  const registry = new Registry()
  const names = [...new Set(samples.map(({name}) => name))].sort()

  for (const name of names) {
    const same = samples.filter((sample) => sample.name === name)
    const [{help, isCounter, labels = {}}] = same as [MetricSample]
    const settings = {
      name: `${namespace}_${name}`,
      help,
      labelNames: Object.keys(labels),
      registers: [registry],
    }

    const metric = isCounter ? new Counter(settings) : new Gauge(settings)
    for (const {labels = {}, value} of same) metric.inc(labels, Number(value))
  }

  return (await registry.metrics()).trimEnd().replaceAll('\n\n', '\n')
}

function toSamples({
  name,
  suite,
  item,
  statuses,
  measures,
  isReached,
  duration,
}: CheckResult): MetricSample[] {
  const labels: Labels = {item, ...(name === undefined ? {} : {check: name})}
  const exporterMetrics = [
    {name: 'up', help: 'Whether the check could look', value: isReached ? 1 : 0, labels},
    {name: 'duration_seconds', help: 'Time that the check took', value: duration / 1000, labels},
  ]

  return [
    ...(name === undefined ? [] : exporterMetrics),
    ...measures.map((measure) => ({
      name: `${suite}_${measure.name}`,
      help: measure.help,
      value: measure.value,
      labels,
    })),
    {
      name: `${suite}_status_code`,
      help: `Nagios compatible status code for ${suite}`,
      value: CODES[findWorstLevel(statuses)],
      labels: {...labels, status: formatStatus(statuses)},
    },
  ]
}
