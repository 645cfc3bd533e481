import {test} from 'vitest'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {checkFilters, choice, type FilterField} from '#support/random/filters.ts'
import {consumerFilter} from '#topics/consumer/find.ts'
import {connectionReport} from '#topics/server/connections.ts'
import {findStreams} from '#topics/stream/find.ts'

// Undefined stands for a value that servers omit.
const count = (...paths: string[]): FilterField => ({
  paths,
  hasOrder: true,
  wrong: ['"many"', 'true', '[1]'],
  choices: [
    choice(undefined, '0'),
    choice(9, '9', '"9"'),
    choice(10, '10', '1e1'),
    choice(9007199254740992, '9007199254740992', '2 ** 53'),
    choice(9007199254740993n, '9007199254740993', '2 ** 53 + 1'),
  ],
})
const flag = (...paths: string[]): FilterField => ({
  paths,
  wrong: ['"true"', '1'],
  choices: [choice(undefined, 'false'), choice(true, 'true')],
})
const text = (...paths: string[]): FilterField => ({
  paths,
  hasOrder: true,
  wrong: ['5', 'true'],
  choices: [choice(undefined, '""'), choice('a', '"a"'), choice('b', "'b'")],
})
const time = (...paths: string[]): FilterField => ({
  paths,
  hasOrder: true,
  wrong: ['"yesterday"', '1769847300'],
  choices: [
    choice('2026-01-31T08:15:00Z', '"2026-01-31T09:15:00+01:00"', '"2026-01-31T08:15:00.000Z"'),
    choice('2026-01-31T08:15:00.000000001Z', '"2026-01-31T08:15:00.000000001Z"'),
    choice('2026-01-31T08:15:00.5Z', '"2026-01-31T03:15:00.500-05:00"'),
  ],
})
const duration = (paths: string[], values: unknown[]): FilterField => ({
  paths,
  hasOrder: true,
  wrong: ['"long"', 'true'],
  choices: [
    choice(values[0], '"9s"'),
    choice(values[1], '"90s"', 'duration("1m30s")'),
    choice(values[2], '"24h"', '"1d"'),
  ],
})
const NANOSECONDS = [9e9, 90e9, 86_400e9]
const names = (path: string, ...values: string[]): FilterField => ({
  paths: [path],
  wrong: ['"other"', `"${values[0]?.toUpperCase()}"`],
  choices: values.map((value) => choice(value, `"${value}"`)),
})
/** A field of a newer server. */
const novel = (path: string): FilterField => ({
  paths: [path],
  hasOrder: true,
  wrong: ['true'],
  choices: [choice(1, '1'), choice(2, '2')],
})

test('a filter of streams gives the answer that its author meant, or an error', async () => {
  const fields = {
    deleted: count('state.num_deleted', 'info["state"]["num_deleted"]'),
    sealed: flag('config.sealed', 'info.config?.sealed'),
    description: text('config.description'),
    created: time('info.created'),
    age: duration(['config.max_age'], NANOSECONDS),
    storage: names('config.storage', 'file', 'memory', 'tape'),
    lag: {
      ...count('.lag', '#["lag"]'),
      wrap: (test: string) => `any(info.cluster.replicas, ${test})`,
    },
    level: novel('config.tiering.level'),
  }
  await checkFilters(fields, (items) => {
    const streams = items.map(
      ({deleted, sealed, description, created, age, storage, lag, level}, i) => ({
        config: {name: `${i}`, sealed, description, max_age: age, storage, tiering: {level}},
        state: {num_deleted: deleted},
        cluster: {replicas: [{name: 'n2', lag}]},
        created,
      }),
    )

    const api = {
      list: async () => ({items: streams, missing: [], offline: {}}),
    } as unknown as JetStreamApi
    return async (expression, reporter) => {
      const found = await findStreams(api, {expression}, reporter)
      return found.items.map(({config}) => Number(config.name)).sort((a, b) => a - b)
    }
  })
})

test('a filter of consumers gives the answer that its author meant, or an error', async () => {
  const fields = {
    pending: count('state.num_pending', 'info.num_pending'),
    paused: flag('state.paused'),
    subject: text('config.filter_subject', 'state.config["filter_subject"]'),
    active: time('state.delivered.last_active'),
    wait: duration(['config.ack_wait'], NANOSECONDS),
    policy: names('config.ack_policy', 'explicit', 'none'),
    level: novel('info.level'),
  }
  await checkFilters(fields, (items) => {
    const infos = items.map(({pending, paused, subject, active, wait, policy, level}) => ({
      config: {filter_subject: subject, ack_wait: wait, ack_policy: policy},
      delivered: {last_active: active},
      num_pending: pending,
      paused,
      level,
    })) as unknown as ConsumerInfo[]
    return (expression, reporter) =>
      consumerFilter(
        {expression},
        reporter,
      )(infos).map((info) => infos.indexOf(info as ConsumerInfo))
  })
})

test('a filter of connections gives the answer that its author meant, or an error', async () => {
  const fields = {
    stalls: count('stalls', 'conns.stalls'),
    tls_first: flag('tls_first'),
    name: text('name', 'conns["name"]'),
    start: time('start'),
    idle: duration(['idle', 'conns.idle'], ['9s', '1m30s', '1d0h0m0s']),
    level: novel('level'),
  }
  await checkFilters(fields, (items) => {
    const connections = items.map((item, cid) => ({...item, cid}))
    const answer = {
      server: {id: 'N', name: 'n1', cluster: ''},
      data: {connections},
    } as unknown as ServerResponse

    return async (filter, reporter) => {
      const {result, warnings = []} = await connectionReport({filter, sort: 'cid', json: true})(
        async (_, __, read) => read(answer),
      )
      for (const text of warnings) reporter.inform(text)
      return result.map(({cid}) => Number(cid)).sort((a, b) => a - b)
    }
  })
})
