import {describe, expect, test} from 'vitest'
import {collectPages, listUnreachable} from '#core/jetstream/api/pages.ts'

/** Simulates a server that lists these names, with at most `limit` on each page. */
const serve = (names: () => string[], limit: number) => async (offset: number) => {
  const all = names()
  return {total: all.length, offset, limit, streams: all.slice(offset, offset + limit)}
}
const numbered = (count: number) =>
  Array.from({length: count}, (_, i) => `S${String(i).padStart(5, '0')}`)

describe('collectPages', () => {
  test.each([0, 1, 9, 10, 11, 5003])(
    'collects %i entries completely and in order',
    async (count) => {
      const names = numbered(count)
      const {items} = await collectPages<string>(
        serve(() => names, 10),
        'streams',
      )
      expect(items).toEqual(names)
    },
  )

  test('starts again if the entries change while it reads', async () => {
    let names = numbered(100)
    let requests = 0
    const serveChanging = serve(() => names, 10)
    const {items} = await collectPages<string>((offset) => {
      if (++requests === 4) names = names.slice(1)
      return serveChanging(offset)
    }, 'streams')
    expect(items).toEqual(numbered(100).slice(1))
  })

  test('omits nothing if entries come and go, and the total stays', async () => {
    let names = [...numbered(5).map((name) => `A${name}`), ...numbered(600)]
    const serveChanging = serve(() => names, 256)
    const {items} = await collectPages<string>((offset) => {
      if (offset > 0) names = [...names.slice(1), `Z${offset}`]
      return serveChanging(offset)
    }, 'streams')
    expect(items.filter((name) => name.startsWith('S'))).toEqual(numbered(600))
  })

  test('ends if the server announces more entries than it has', async () => {
    let requests = 0
    const fetch = async (offset: number) => {
      requests++
      return {
        total: 1e15,
        limit: 2,
        offset,
        streams: offset < 6 ? [`S${offset}`, `S${offset + 1}`] : null,
      }
    }

    const {items} = await collectPages<string>(fetch, 'streams')
    expect(items).toHaveLength(6)
    expect(requests).toBeLessThan(12)
  })

  test('ends if the server always returns the same page', async () => {
    const {items} = await collectPages<string>(
      async () => ({total: 1e9, limit: 1, streams: ['A', 'B']}),
      'streams',
    )
    expect(items).toEqual(['A', 'B'])
  })

  test.each([
    {streams: {}, total: 3},
    {streams: [null], total: 1, missing: null},
    {total: 5, limit: 2},
  ])('does not treat %j as an empty listing', async (answer) => {
    await expect(collectPages(async () => answer, 'streams')).rejects.toThrow(
      `the server reports ${answer.total} streams, but lists none of them`,
    )
  })

  test.each([{}, {streams: null, total: null}, {streams: {}, total: 0}])(
    'treats %j as an empty listing',
    async (answer) => {
      expect(await collectPages(async () => answer, 'streams')).toEqual({
        items: [],
        missing: [],
        offline: {},
      })
    },
  )

  test('returns missing and offline entries, which count towards the size of a page', async () => {
    const answers = [
      {
        total: 4,
        limit: 2,
        offset: 0,
        streams: [{config: {name: 'A'}}],
        missing: ['B'],
        offline: {C: 'why'},
      },
      {total: 4, limit: 2, offset: 2, streams: [{config: {name: 'C'}}, {config: {name: 'D'}}]},
    ]

    const listing = await collectPages<{config: {name: string}}>(
      async (offset) => answers[offset / 2]!,
      'streams',
    )
    expect(listing.items.map(({config}) => config.name)).toEqual(['A', 'C', 'D'])
    expect(listing).toMatchObject({missing: ['B'], offline: {C: 'why'}})
  })
})

test('unreachable returns each missing name once, with a reason', () => {
  expect(
    listUnreachable({items: [], missing: ['A', 'B'], offline: {B: 'unsupported', C: 'stopped'}}),
  ).toEqual([
    ['A', 'cannot be reached: it has no leader, or is too slow'],
    ['B', 'is offline: unsupported'],
    ['C', 'is offline: stopped'],
  ])
})
