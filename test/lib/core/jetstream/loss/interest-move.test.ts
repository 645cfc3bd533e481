import {expect, test} from 'vitest'
import {judgeMove} from '#core/jetstream/loss/interest-move.ts'

const NOW = '2026-01-01T12:00:00Z'
const OLD = {last_ts: '2026-01-01T11:56:59Z'}
const LARGE = {bytes: 40_000_000}
const TAGGED = {placement: {tags: ['b']}}
const LEADER = {kind: 'evacuate', server: 'leader'}
const FOLLOWER = {kind: 'evacuate', server: 'follower'}
const REMOVE = {kind: 'remove'}

/** @param change a move, or the settings of an edit */
function judge(replicas: number, change: object, given: object) {
  const {version, retention, ...state} = {version: '2.15.4', retention: 'interest', ...given}
  const config = {retention, num_replicas: replicas, placement: {tags: ['a']}}
  const stream = {
    config,
    state: {messages: 5, bytes: 500, consumer_count: 1, last_ts: '2026-01-01T11:57:01Z', ...state},
    cluster: {name: 'C', leader: 'leader'},
    ts: NOW,
  }
  const move = 'kind' in change ? change : {kind: 'edit', after: {...config, ...change}}
  return judgeMove(stream as never, move as never, version)
}

test.each([
  [2, TAGGED, {}, 'certain'],
  [3, TAGGED, {version: '2.15.1'}, 'certain'],
  [3, {placement: {cluster: 'C', tags: ['a']}}, {}, 'certain'],
  [2, {num_replicas: 4}, {}, 'certain'],
  [2, {num_replicas: 5}, {}, 'certain'],
  [2, FOLLOWER, {}, 'certain'],
  [3, LEADER, LARGE, 'leader'],
  [5, LEADER, {...LARGE, ...OLD}, 'leader'],

  [3, TAGGED, OLD, 'possible'],
  [3, TAGGED, {messages: 0}, 'possible'],
  [3, TAGGED, {version: '2.15.0'}, 'possible'],
  [3, TAGGED, {version: '2.15.5'}, 'possible'],
  [3, TAGGED, {version: '2.16.0'}, 'possible'],
  [1, TAGGED, {}, 'possible'],
  [1, {num_replicas: 3}, {}, 'possible'],
  [1, LEADER, LARGE, 'possible'],
  [2, LEADER, {...LARGE, ...OLD}, 'possible'],
  [2, REMOVE, OLD, 'possible'],
  [3, LEADER, {bytes: 39_999_999}, 'possible'],
  [3, LEADER, {...LARGE, version: '2.15.0'}, 'possible'],

  [2, {num_replicas: 3}, {}, undefined],
  [3, {num_replicas: 5}, {}, undefined],
  [3, {num_replicas: 1}, {}, undefined],
  [1, {description: 'new'}, {}, undefined],
  [3, {placement: null}, {}, undefined],
  [3, {placement: {cluster: '', tags: []}}, {}, undefined],
  [3, {placement: {cluster: '', tags: ['a']}}, {}, undefined],
  [2, {num_replicas: 5, retention: 'limits'}, {}, undefined],
  [3, FOLLOWER, LARGE, undefined],
  [1, REMOVE, {}, undefined],
  [3, REMOVE, {}, undefined],
  [3, TAGGED, {retention: 'limits'}, undefined],
  [3, TAGGED, {retention: 'workqueue'}, undefined],
  [3, TAGGED, {consumer_count: 0}, undefined],
  [3, TAGGED, {version: '2.14.10'}, undefined],
])('%i replicas, %j, %j: %s', (replicas, change, state, risk) => {
  expect(judge(replicas, change, state)).toBe(risk)
})
