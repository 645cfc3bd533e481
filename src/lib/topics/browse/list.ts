import {compareValues, type Integer} from '#core/base/integers.ts'
import {covers, hasWildcard} from '#core/message/subject.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import {type ListLayout, renderList} from '#core/output/layout/list.ts'
import type {Cell} from '#core/output/layout/table.ts'
import type {Styles, Text} from '#core/output/sanitize.ts'
import {
  type BrowsePage,
  getScrollDistance,
  type KeyAction,
  type Prompt,
  type Size,
  type View,
} from './view.ts'

export type Item = {
  /** Identifies the item when the list changes. */
  name: string
  cells: Cell[]
  problem?: Problem | undefined
  /** Returns the page of the item, or does something else. */
  open?: () => BrowsePage | undefined
  actions?: KeyAction[]
}

/** The part of a list to read. `order` is undefined until the user selects one. */
export type Query = {first: number; count: number; filter: string; order: string | undefined}
/** `total` is the length of the whole list, `order` the one in use. */
export type ListResult = {items: Item[]; total: number; order: string}

export type ListSource = {
  head: string[]
  layout?: ListLayout
  /** What to do if the list is empty. */
  empty?: string
  orders: string[]
  read: (query: Query) => Promise<ListResult>
  /** Actions that need no item. */
  actions?: KeyAction[]
}

/**
 * A list of any length. It asks its source only for the window, which is the part that fits on the
 * screen. Positions count from the beginning of the whole list.
 */
export class ListView implements View {
  private readonly source: ListSource
  /** The window that was read last. After scrolling, `first` lags until the next `load`. */
  private loaded: ListResult & {first: number} = {items: [], total: 0, order: '', first: 0}
  /** Loads can overlap. The results of earlier queries are dropped. */
  private latestQuery: Query | undefined
  /** Whether nothing was read yet for the current filter and order. */
  private isStale = true
  /** The position at which the window should begin. */
  private firstVisible = 0
  /** The position of the selected item. */
  private selected = 0
  private filter = ''
  private order: string | undefined

  constructor(source: ListSource) {
    this.source = source
  }

  private get selectedItem(): Item | undefined {
    return this.isStale ? undefined : this.loaded.items[this.selected - this.loaded.first]
  }

  get isReady(): boolean {
    return !this.isStale
  }

  get caption(): string {
    const {filter, loaded} = this
    const matching = filter ? ` with "${filter}"` : ''
    return `${formatNumber(loaded.total)}${matching}${loaded.order && `, by ${loaded.order}`}`
  }

  get empty(): string {
    if (this.filter) return `No name matches "${this.filter}". Press escape to remove the filter.`
    return this.source.empty ?? 'Nothing to show.'
  }

  readonly prompts: Prompt[] = [
    {
      key: '/',
      label: 'text or pattern',
      initial: () => this.filter,
      apply: (text) => this.changeQuery({filter: text.trim()}),
    },
  ]

  get actions(): KeyAction[] {
    return [...(this.source.actions ?? []), ...(this.selectedItem?.actions ?? [])]
  }

  get keys(): string[] {
    return this.source.orders.length > 1 ? [`s: sort by ${this.source.orders.join(', ')}`] : []
  }

  get problem(): Problem | undefined {
    return this.selectedItem?.problem
  }

  open(): BrowsePage | undefined {
    return this.selectedItem?.open?.()
  }

  async load(size: Size): Promise<void> {
    const {firstVisible: first, filter, order} = this
    const query = {first, count: countVisibleRows(size), filter, order}
    this.latestQuery = query
    const result = await this.source.read(query)
    if (this.latestQuery !== query) return

    const selectedName = this.selectedItem?.name
    const isSameWindow = this.loaded.first === first
    this.loaded = {...result, first}
    this.isStale = false

    // Keep the item selected if it has moved, unless the user has scrolled.
    const newIndex = isSameWindow
      ? result.items.findIndex((item) => item.name === selectedName)
      : -1
    if (newIndex >= 0) this.selected = first + newIndex

    // If the list has shrunk or the screen has another size, the window may have to move.
    const hasScrolled = this.moveSelection(0, size)
    if (hasScrolled) await this.load(size)
  }

  draw({width}: Size, styles: Styles): Text[] {
    const {items, first} = this.loaded
    if (items.length === 0) return []

    const rows = items.map(({cells, problem}) => ({cells, severity: problem?.severity}))
    return renderList(this.source.head, rows, {
      ...this.source.layout,
      width,
      styles,
      selected: this.isStale ? -1 : this.selected - first,
    })
  }

  press(key: string, size: Size): boolean | undefined {
    const distance = getScrollDistance(key, countVisibleRows(size))
    if (distance !== undefined) return this.moveSelection(distance, size)

    const {orders} = this.source
    if (key === 's') {
      const present = this.order ?? this.loaded.order
      this.changeQuery({order: orders[(orders.indexOf(present) + 1) % orders.length]!})
      return true
    }

    if (key !== 'escape' || !this.filter) return undefined
    this.changeQuery({filter: ''})
    return true
  }

  /** Changes the filter or the order, and starts again from the first item. */
  private changeQuery(changes: {filter?: string; order?: string}): void {
    Object.assign(this, changes)
    this.isStale = true
    this.firstVisible = 0
    this.selected = 0
  }

  /** Keeps the selection inside the list, and scrolls to it. Returns whether the window moved. */
  private moveSelection(distance: number, size: Size): boolean {
    const {firstVisible: previous} = this
    const lines = countVisibleRows(size)
    this.selected = Math.max(0, Math.min(this.selected + distance, this.loaded.total - 1))
    this.firstVisible = Math.max(
      0,
      Math.min(previous, this.selected, this.loaded.total - lines),
      this.selected - lines + 1,
    )
    return this.firstVisible !== previous
  }
}

/** The first line has the titles of the columns. */
const countVisibleRows = ({height}: Size) => Math.max(1, height - 1)

/**
 * For each order, a function that returns the value to sort by, largest first. Of two values, the
 * second one decides if the first ones are equal. The order `name` has no function.
 */
export type SortOrders<T> = {
  [order: string]: ((value: T) => Integer | [Integer, Integer]) | undefined
}

/** Sorts by value, largest first, and equal values by name. */
export function sortBy<T>(
  values: T[],
  value: SortOrders<T>[string],
  nameOf: (value: T) => string,
): T[] {
  const ranked = values.map((item) => ({
    item,
    name: nameOf(item),
    rank: [value?.(item) ?? 0].flat(),
  }))

  const compare = ({rank: a}: (typeof ranked)[number], {rank: b}: (typeof ranked)[number]) =>
    compareValues(b[0]!, a[0]!) || compareValues(b[1] ?? 0, a[1] ?? 0)
  return ranked.sort((a, b) => compare(a, b) || (a.name < b.name ? -1 : 1)).map(({item}) => item)
}

/**
 * The order that shows problems first, critical ones before warnings.
 *
 * @param size decides between equal ones
 */
export const byProblem = (problem: Problem | undefined, size: Integer = 0): [Integer, Integer] =>
  problem ? [problem.severity === 'critical' ? 2 : 1, size] : [0, 0]

/**
 * Whether a name matches a pattern with wildcards (`orders.*`), or contains another text, ignoring
 * case.
 */
export const matchesFilter = (name: string, filter: string): boolean =>
  hasWildcard(filter) ? covers(filter, name) : name.toLowerCase().includes(filter.toLowerCase())

type WholeListOptions<T> = Pick<ListSource, 'head' | 'layout' | 'empty' | 'actions'> & {
  /** The first one is the default. */
  orders: SortOrders<T>
  name: (value: T) => string
  read: (filter: string) => Promise<T[]>
  item: (value: T) => Omit<Item, 'name'>
  /** Reads more about the visible values. */
  addDetails?: (values: T[]) => Promise<T[]>
}

/** A source that reads the whole list each time, and filters and sorts it here. */
export const wholeListSource = <T>({
  orders,
  name,
  read,
  item,
  addDetails,
  ...source
}: WholeListOptions<T>): ListSource => ({
  ...source,
  orders: Object.keys(orders),
  async read({first, count, filter, order = Object.keys(orders)[0]!}) {
    const matching = (await read(filter)).filter((value) => matchesFilter(name(value), filter))
    const visible = sortBy(matching, orders[order], name).slice(first, first + count)
    const shown = (await addDetails?.(visible)) ?? visible
    return {
      items: shown.map((value) => ({name: name(value), ...item(value)})),
      total: matching.length,
      order,
    }
  },
})
