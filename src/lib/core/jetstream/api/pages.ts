// A listing of streams or consumers comes in pages, and lacks the items that cannot be reached.
// `listStreams` and `listConsumers` then fail. A command that can show the rest uses
// `listReachableStreams` or `listReachableConsumers`, and ends with `checkComplete`.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {CONCURRENCY, getPageOverlap} from '#core/base/limits.ts'
import {shortList} from '#core/output/human.ts'

/** All pages of a listing of streams or consumers. */
export type Listing<T> = {
  items: T[]
  /** Names of items whose leader did not respond. */
  missing: string[]
  /** Names of items that the server cannot serve, with the reason (since server 2.11.9). */
  offline: {[name: string]: string}
  /** Whether it has come in more than one page. */
  isPaged?: boolean
}

/** The names without information, with the reason: `cannot be reached: …`, `is offline: …`. */
export function listUnreachable({
  missing,
  offline,
}: Listing<unknown>): [name: string, reason: string][] {
  const unknown = missing.filter((name) => !Object.hasOwn(offline, name))
  return [
    ...unknown.map((name): [string, string] => [
      name,
      'cannot be reached: it has no leader, or is too slow',
    ]),
    ...Object.entries(offline).map(([name, reason]): [string, string] => [
      name,
      `is offline: ${reason}`,
    ]),
  ]
}

/**
 * Describes what a listing lacks: `ORDERS cannot be reached: …`.
 *
 * @param label the name to show; undefined for an item that was not asked for
 */
export function describeMissing(
  listing: Listing<unknown>,
  label: (name: string) => string | undefined = (name) => name,
): string[] {
  return listUnreachable(listing).flatMap(([name, reason]) => {
    const shown = label(name)
    return shown === undefined ? [] : `${shown} ${reason}`
  })
}

/**
 * Fails if a listing lacks something, so that nobody takes a part for the whole. Call it after
 * printing that part.
 *
 * @param missing see `describeMissing`
 * @param result the part, for --json
 * @throws CliError (9)
 */
export function checkComplete(missing: string[], result?: unknown): void {
  if (missing.length === 0) return
  const lines = shortList(missing).map((text) => `\n  ${text}`)
  throw new CliError(`the list is incomplete:${lines.join('')}`, {
    exitCode: ExitCode.Partial,
    kind: 'incomplete list',
    result,
  })
}

/**
 * Takes items that were deleted during a listing out of `missing`. A cluster waits for them in vain.
 *
 * @param names of the items that exist now; undefined if they are not known
 */
export const withoutDeleted = <T>(listing: Listing<T>, names?: string[]): Listing<T> => ({
  ...listing,
  missing: listing.missing.filter((name) => names?.includes(name) ?? true),
})

type Page = {[field: string]: unknown}

/** Maximum number of attempts if the listing changes while it is read. */
const ATTEMPTS = 3

/**
 * Reads all pages of a listing (`total`, `offset`, `limit`), several at a time. The pages overlap,
 * and duplicate entries are removed. If the total changes, an entry may have moved further than
 * that, so the listing is read again.
 *
 * @throws CliError if the server announces entries but returns none
 */
export async function collectPages<T>(
  fetch: (offset: number) => Promise<Page>,
  key: string,
  concurrency: number = CONCURRENCY.scans,
): Promise<Listing<T>> {
  for (let attempt = 1; ; attempt++) {
    const pages = await readPages(fetch, key, concurrency)
    const {total} = pages[0]
    if (attempt < ATTEMPTS && pages.some((page) => page.total !== total)) continue

    const listing = merge<T>(pages, key)
    const found =
      listing.items.length + listing.missing.length + Object.keys(listing.offline).length
    if (Number(total) > 0 && found === 0) {
      throw new CliError(`the server reports ${total} ${key}, but lists none of them`, {
        hint: "use --trace to see the server's response",
      })
    }

    return listing
  }
}

async function readPages(
  fetch: (offset: number) => Promise<Page>,
  key: string,
  concurrency: number,
): Promise<[Page, ...Page[]]> {
  const first = await fetch(0)
  const pages: [Page, ...Page[]] = [first]

  // Missing entries count, too, so that the number of entries can be lower than the limit.
  const size = Number(first.limit) || entries(first, key).length
  const overlap = getPageOverlap(size)
  const total = Number(first.total) || 0
  const seen = new Set<string>()

  // Stops if a server announces more than it has, or returns the same page again.
  const hasNewEntries = (page: Page) => {
    const before = seen.size
    for (const name of [...entries(page, key).map(getItemName), ...missingIn(page)]) seen.add(name)
    return seen.size > before
  }

  let isEnd = !hasNewEntries(first)
  function* offsets() {
    for (let end = size; !isEnd && end < total; end += size - overlap) yield end - overlap
  }

  await forEachConcurrently(offsets(), concurrency, async (offset) => {
    const page = await fetch(offset)
    pages.push(page)
    isEnd ||= !hasNewEntries(page)
  })
  return pages.sort((a, b) => (Number(a.offset) || 0) - (Number(b.offset) || 0))
}

function merge<T>(pages: Page[], key: string): Listing<T> {
  const items = new Map<string, T>()
  for (const page of pages) {
    for (const item of entries(page, key)) items.set(getItemName(item), item as T)
  }

  const missing = [...new Set(pages.flatMap(missingIn))]
  return {
    items: [...items.values()],
    missing,
    offline: Object.assign({}, ...pages.map(({offline}) => offline)),
    ...(pages.length > 1 && {isPaged: true}),
  }
}

/** Servers return null for an empty list. */
const entries = (page: Page, key: string): unknown[] =>
  Array.isArray(page[key]) ? page[key].filter((item) => item !== null && item !== undefined) : []

const missingIn = (page: Page): string[] =>
  Array.isArray(page.missing) ? page.missing.map(String) : []

function getItemName(item: unknown): string {
  const {name, config} = item as {name?: string; config?: {name?: string} | null}
  return typeof item === 'string' ? item : name || config?.name || toJson(item)
}
