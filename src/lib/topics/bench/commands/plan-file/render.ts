import {bytes, counted, duration, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {join, type Text} from '#core/output/sanitize.ts'
import {mergeLatencies} from '../../measure/tally.ts'
import {describeLimit} from '../../report/search.ts'
import {isSwept, listSweeps, renderSweep} from '../../report/sweep.ts'
import {
  formatCell,
  getFigure,
  isUnmeasuredLoss,
  NOT_MEASURED,
  summarizeFigure,
} from '../../result/figures.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import {describeLatencies, selectConsumerColumns} from '../../result/selection.ts'
import {sum} from '../../result/totals.ts'
import type {PlanFile} from './read.ts'

export function renderPlanFile({name, stages}: PlanFile): Text {
  const jobs = sum(stages.map((stage) => stage.jobs.length))
  const title = `${name ?? 'Plan'}: ${counted(stages.length, 'stage')}, ${counted(jobs, 'job')}`
  const head = ['Stage', 'Job', 'Kind', 'On', 'Clients', 'Messages', 'Size', 'Rate', 'Duration']
  const rows = stages.flatMap((stage) =>
    stage.jobs.map(({name: job, plan}, i) => [
      i === 0 ? stage.name : '',
      job,
      plan.kind,
      plan.subject ?? plan.stream?.name ?? plan.bucket?.name ?? '',
      plan.subscribers === undefined ? `${plan.clients}` : `${plan.clients} + ${plan.subscribers}`,
      plan.messages === undefined ? '' : formatNumber(plan.messages),
      bytes(plan.size),
      plan.rate === undefined ? '' : `${formatNumber(plan.rate)}/s`,
      plan.duration === undefined ? '' : duration(plan.duration),
    ]),
  )
  return renderTable(title, head, rows, {
    shorten: ['Stage', 'On'],
    drop: ['Duration', 'Rate', 'On'],
  })
}

export function renderPlanResults(results: BenchmarkResult[]): Text {
  const others = results.filter((result) => !isSwept(result))
  const sweeps = listSweeps([results]).map((sweep) => renderSweep(sweep))
  return join(others.length > 0 ? [renderJobs(others), ...sweeps] : sweeps, '\n\n')
}

function renderJobs(results: BenchmarkResult[]): Text {
  const hasSearch = results.some(({limit}) => limit)
  const consumerColumns = selectConsumerColumns(results)
  const head = [
    'Stage and job',
    'Messages',
    'Messages/s',
    'Bytes/s',
    'p50',
    'p99',
    'Errors',
    'Lost',
    ...consumerColumns.map((name) => getFigure(name).head),
    ...(hasSearch ? ['Limited by'] : []),
  ]

  const rows = results.map((result) => {
    const {name = '', runs, rate, highest_rate: highest, limit} = result
    const total = (figure: 'messages' | 'errors' | 'lost' | 'byte_rate') =>
      sum(runs.map((run) => run[figure]))
    const latency = mergeLatencies(runs.map((run) => run.latency))
    const time = (microseconds: number | undefined) =>
      microseconds === undefined ? '' : duration(microseconds / 1000)

    return [
      name,
      formatNumber(total('messages')),
      formatNumber(Math.round(highest ?? rate.median)),
      bytes(total('byte_rate') / runs.length),
      time(latency?.p50),
      time(latency?.p99),
      formatNumber(total('errors')),
      isUnmeasuredLoss(result, 'lost') ? NOT_MEASURED : formatNumber(total('lost')),
      ...consumerColumns.map((name) => formatCell(name, summarizeFigure(result, name)?.value)),
      ...(hasSearch ? [limit ? describeLimit(limit) : ''] : []),
    ]
  })
  const table = renderTable('Results', head, rows, {
    shorten: ['Limited by', 'Stage and job'],
    drop: ['Lost', 'Errors', 'Bytes/s', 'Messages'],
  })
  return join([table, ...describeLatencies(results)], '\n')
}
