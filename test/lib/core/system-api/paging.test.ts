import {expect, test} from 'vitest'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {createRepeatFilter, type PageOptions, planNextPage} from '#core/system-api/paging.ts'

const QUESTION = {kind: 'CONNZ'} as const
const PAGE_SIZE = 1024

/** Reads all connections. After each page, `closing` of the first ones are closed. */
function readPages(count: number, closing: number) {
  let cids = Array.from({length: count}, (_, i) => i + 1)
  const withoutRepeats = createRepeatFilter(QUESTION)
  const pages = []
  let page = {} as PageOptions | undefined
  for (; page; cids = cids.slice(closing)) {
    const {offset = 0, limit = PAGE_SIZE} = page as PageOptions
    const connections = cids.slice(offset, offset + limit).map((cid) => ({cid}))
    const data = {connections, num_connections: connections.length, offset, total: cids.length}
    const answer = {server: {id: 'N'}, data, text: JSON.stringify({data})}
    pages.push(JSON.parse(withoutRepeats(answer as unknown as ServerResponse).text).data)
    page = planNextPage(QUESTION, data, page).next
  }
  return pages
}

test.each([0, 1, 100])('lists each connection once if %i close between pages', (closing) => {
  const cids = readPages(3000, closing).flatMap(({connections}) => connections)
  expect(cids).toEqual(Array.from({length: 3000}, (_, i) => ({cid: i + 1})))
})

test('the pages of a list that does not change follow each other', () => {
  expect(readPages(3000, 0)).toMatchObject([
    {offset: 0, num_connections: 1024},
    {offset: 1024, num_connections: 1024},
    {offset: 2048, num_connections: 952},
  ])
})
