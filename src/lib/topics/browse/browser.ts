// The state of `nats browse`. Choosing a section (keys 1 to 6) begins a new stack of pages, of
// which the last one is visible. A page has a view for its current tab. A view reads and draws its
// data. Actions are command lines that run as in `nats shell`.
//
// `LiveView` calls `load` and `draw` in rounds, and `press` for each key. A key that needs other
// data makes a request, which begins a new round. Until that request is complete, keys that depend
// on the data are queued, as are the keys after them, and `load` then handles them in order.

import {describeError} from '#core/base/errors.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import {cut, pad, textWidth} from '#core/output/layout/width.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {toWarning} from '#core/output/reporter.ts'
import {join, type Styles, styled, type Text} from '#core/output/sanitize.ts'
import {columns, rows} from '#core/output/terminal.ts'
import {contextList} from './contexts.ts'
import type {OutageSummary} from './outage.ts'
import {TextView} from './text.ts'
import {
  type BrowsePage,
  createPage,
  getScrollDistance,
  KEYS,
  type Prompt,
  problemCell,
  type Size,
  type View,
} from './view.ts'

/** The columns that the title keeps beside a very long name of a context. */
const MIN_TITLE_WIDTH = 12

/** The context or server whose data is shown. */
export type BrowseTarget = {
  /** The pages for the keys `1` to `9`. */
  sections: BrowsePage[]
  /** The context or server, shown on the right. */
  place: string
  outage?: OutageSummary
}

type Options = {
  target: BrowseTarget
  /** Connects to a context. */
  connect: (context: string) => Promise<BrowseTarget>
  styles: Styles
  /** Runs a command line, which the user completes if it is empty or ends with a space. */
  run: (line: string) => void
  /** Called when other data is needed. */
  refresh: () => void
}

type OpenPage = BrowsePage & {tab: string; view: View}

/** Lines for the sections, the title and the keys. */
const OTHER_LINES = 3
/** Lines for problems, which are long: two in a high window. */
const statusLines = () => (rows() < 20 ? 1 : 2)
/**
 * Unless a key is pressed, data is read again only after this many times the processor time of the
 * last reading. So reading takes less than 5% of a core.
 */
const PAUSE_FACTOR = 20

const HELP = `1 to 6       Show streams, buckets, objects, services, servers or connections
up, down     Select an item, or scroll; also j, k, PgUp, PgDn, Home and End
return       Open the selected item
escape       Go back, or remove the filter
tab          Show the next tab
/            Filter
s            Sort
c            Switch to another context
r            Read the data again
:            Run a command, as in nats shell
?            Show the keys
q            Quit`

export class Browser {
  private readonly options: Options
  private target: BrowseTarget
  private section = 0
  private pages: OpenPage[]
  /** The prompt in the status line, with the text that was typed so far. */
  private openPrompt: {prompt: Prompt; text: string} | undefined
  /** Aborts the search that is running. */
  private search: AbortController | undefined
  /** A message for the status line until the next key, or ''. */
  private notice = ''
  /** Why the last `load` failed, or ''. */
  private loadError = ''
  /** Servers that are down, shown below the title of every page. */
  private alert: Problem | undefined
  /** Requests for data are numbered. `load` completes one only if no later one was made. */
  private latestRequest = 1
  private completedRequest = 0
  /** The `performance.now()` before which `load` reads only for a new request. */
  private pausedUntil = 0
  private queuedKeys: string[] = []
  /** While connecting to another context, keys are queued, so as not to act on this one. */
  private isSwitching = false

  constructor(options: Options) {
    this.options = options
    this.target = options.target
    this.pages = [openPage(options.target.sections[0]!)]
  }

  private get page(): OpenPage {
    return this.pages.at(-1)!
  }

  private get isAwaitingData(): boolean {
    return this.completedRequest < this.latestRequest
  }

  private get size(): Size {
    const reserved = OTHER_LINES + statusLines() + (this.alert ? 1 : 0)
    return {width: columns(), height: Math.max(1, rows() - reserved)}
  }

  /** Shows a text until the next key. */
  notify(text: string): void {
    this.notice = text
  }

  /** Reads what is visible, except during the pause after the last reading. */
  async load(): Promise<this> {
    const request = this.latestRequest
    if (request === this.completedRequest && performance.now() < this.pausedUntil) return this

    const before = process.cpuUsage()
    let loadError = ''
    try {
      await this.page.view.load(this.size)
    } catch (error) {
      const {message, hint} = describeError(error)
      loadError = hint ? `${message}: ${hint}` : message
    }

    if (request !== this.latestRequest) return this
    const {user, system} = process.cpuUsage(before)
    this.pausedUntil = performance.now() + (PAUSE_FACTOR * (user + system)) / 1000
    this.loadError = loadError
    this.alert = this.target.outage?.describe()
    this.completedRequest = request

    const queuedKeys = this.queuedKeys
    this.queuedKeys = []
    for (const key of queuedKeys) this.press(key)
    return this
  }

  /**
   * Handles a key, or queues it.
   *
   * @returns false for one that ends the program
   */
  press(key: string): boolean {
    if (key === 'resize') this.requestData()
    else if (this.openPrompt) this.editPrompt(this.openPrompt, key)
    else if (key === 'q' || key === 'ctrl+c') return false
    else if (this.isBehindQueue(key)) this.queuedKeys.push(key)
    else this.pressOnPage(key)
    return true
  }

  /** Except during a switch of the context, escape overtakes the queued keys, to cancel them. */
  private isBehindQueue(key: string): boolean {
    return this.isSwitching || (key !== 'escape' && this.queuedKeys.length > 0)
  }

  private pressOnPage(key: string): void {
    this.notice = ''
    const {view} = this.page

    // Without the data, the selection cannot move, and the next key would act on another item than
    // the user meant.
    const isScrollKey = getScrollDistance(key, 1) !== undefined
    if (isScrollKey && !view.isReady && this.isAwaitingData) {
      this.queuedKeys.push(key)
      return
    }

    const needsData = view.press(key, this.size)
    if (needsData === undefined) this.runShortcut(key)
    else if (needsData) this.requestData()
  }

  /** Handles a key that the view does not know. */
  private runShortcut(key: string): void {
    const {view} = this.page
    const section = Number(key) - 1
    const prompt = view.prompts.find((prompt) => prompt.key === key)

    if (key === 'escape') this.goBack()
    else if (this.target.sections[section]) this.showSection(section)
    else if (prompt) this.openPrompt = {prompt, text: prompt.initial()}
    else if (key === 'tab') this.switchTab()
    else if (key === '?') this.pushPage(helpPage(view))
    else if (key === 'r') this.requestData()
    else if (key === 'c') this.showContexts()
    else if (key === ':') this.options.run('')
    else if (this.isAwaitingData) this.queuedKeys.push(key)
    else this.actOnSelection(key, view)
  }

  private showContexts(): void {
    this.pushPage(contextList(this.target.place, (name) => void this.switchTo(name)))
  }

  /** Handles a key for the selected item. */
  private actOnSelection(key: string, view: View): void {
    const page = key === 'return' ? view.open?.() : undefined
    if (page) this.pushPage(page)
    const action = view.actions.find((action) => action.key === key)
    if (action) this.options.run(action.line)
  }

  private editPrompt(openPrompt: {prompt: Prompt; text: string}, key: string): void {
    if (key === 'return') this.submitPrompt(openPrompt.prompt, openPrompt.text)
    if (['return', 'escape', 'ctrl+c'].includes(key)) this.openPrompt = undefined
    else if (key === 'backspace') openPrompt.text = [...openPrompt.text].slice(0, -1).join('')
    else if (key === 'ctrl+u') openPrompt.text = ''
    else if ([...key].length === 1) openPrompt.text += key
  }

  private async submitPrompt({apply}: Prompt, text: string): Promise<void> {
    const search = new AbortController()
    // The request begins now, so that keys that depend on the data are queued. The next `load`
    // completes it, even if a search is still running.
    this.latestRequest++

    try {
      const searching = apply(text, search.signal)
      if (searching) this.search = search
      await searching
    } catch (error) {
      this.notice = describeError(error).message
    }

    if (this.search === search) this.search = undefined
    this.requestData()
  }

  /** Replaces everything on the screen by another context, if it can be reached. */
  private async switchTo(context: string): Promise<void> {
    this.isSwitching = true
    this.latestRequest++
    this.notice = `Connecting to ${context} …`

    try {
      this.target = await this.options.connect(context)
      this.notice = ''
      this.alert = undefined
      this.section = 0
      this.pages = [openPage(this.target.sections[0]!)]
    } catch (error) {
      const {message, hint} = describeError(error)
      this.notice = hint ? `${message}: ${hint}` : message
      // The queued keys were meant for the other context.
      this.queuedKeys = []
    }

    this.isSwitching = false
    this.requestData()
  }

  private requestData(): void {
    this.latestRequest++
    this.options.refresh()
  }

  private showSection(section: number): void {
    this.section = section
    this.pages = [openPage(this.target.sections[section]!)]
    this.requestData()
  }

  private pushPage(page: BrowsePage): void {
    this.pages.push(openPage(page))
    this.requestData()
  }

  /** Drops the queued keys. Stops a search, or else closes the page unless it is the only one. */
  private goBack(): void {
    this.queuedKeys = []
    this.search?.abort()
    if (this.search || this.pages.length === 1) return
    this.pages.pop()
    this.requestData()
  }

  private switchTab(): void {
    const {page} = this
    const labels = Object.keys(page.tabs)
    if (labels.length === 1) return
    const tab = labels[(labels.indexOf(page.tab) + 1) % labels.length]!
    this.pages.splice(-1, 1, openPage(page, tab))
    this.requestData()
  }

  draw(): Text {
    const {styles} = this.options
    const {size, page, target} = this
    const {sections} = target
    const labels = sections.map(({title}, i) =>
      i === this.section ? styles.inverse(`[${i + 1} ${title}]`) : ` ${i + 1} ${title} `,
    )
    const drawn = page.view.draw(size, styles)
    const explanation = this.explainEmptyView().split('\n')
    const lines =
      drawn.length > 0
        ? drawn
        : explanation.flatMap((line) => wrap(line, size.width)).slice(0, size.height)
    const space = Array.from({length: Math.max(0, size.height - lines.length)}, () => '')

    return join(
      [
        join(labels, ''),
        styles.bold(this.title()),
        ...(this.alert ? [styles.red(cut(problemCell(this.alert), size.width))] : []),
        ...lines,
        ...space,
        this.status(drawn.length > 0),
      ],
      '\n',
    )
  }

  private explainEmptyView(): string {
    if (this.isAwaitingData) return 'Reading …'
    if (!this.loadError) return this.page.view.empty
    return `${this.loadError}\n\nPress r to try again, c for another context, or 5 for the servers.`
  }

  /** If the line is too long, the titles of the first pages are left out. */
  private title(): string {
    const {page, pages, target} = this
    // The user must always see which server a key changes, so the title is shortened instead.
    const place = cut(target.place, Math.max(1, this.size.width - MIN_TITLE_WIDTH))
    const width = Math.max(1, this.size.width - textWidth(place) - 2)
    const titles = pages.map(({title}) => title)
    const tabs = Object.keys(page.tabs)
      .filter(Boolean)
      .map((tab) => (tab === page.tab ? `[${tab}]` : ` ${tab} `))
      .join('')
    const compose = (from: number, shownTabs: string) => {
      const path = [...(from > 0 ? ['…'] : []), ...titles.slice(from)].join(' > ')
      return [path, shownTabs, page.view.caption].filter(Boolean).join('  ')
    }

    const shortest = compose(titles.length - 1, page.tab && `[${page.tab}]`)
    const fitting = titles
      .map((_, from) => compose(from, tabs))
      .find((one) => textWidth(one) <= width)
    const title = fitting ?? cut(shortest, width)
    return `${pad(title, width)}  ${place}`
  }

  private status(hasContent: boolean): Text {
    const {openPrompt, notice, loadError} = this
    const {red, yellow, bold} = this.options.styles
    if (openPrompt) return styled`${bold(`${openPrompt.prompt.label}:`)} ${openPrompt.text}▏`
    if (this.search) return 'Searching … (escape stops)'

    const {problem} = this.page.view
    if (notice || (hasContent && loadError)) return red(this.fitToStatusLines(notice || loadError))
    if (!problem) return ''

    const {severity, evidence} = problem
    return severity === 'critical'
      ? red(this.fitToStatusLines(`CRITICAL: ${evidence}`))
      : yellow(this.fitToStatusLines(toWarning(evidence).text))
  }

  /** Breaks a text into the lines for the status. */
  private fitToStatusLines(text: string): string {
    const {width} = this.size
    const [first = '', ...others] = wrap(text.replaceAll('\n', ' '), width, textWidth)
    if (statusLines() === 1) return cut([first, ...others].join(' '), width)
    if (others.length === 0) return `\n${first}`
    return `${first}\n${cut(others.join(' '), width)}`
  }

  /** Descriptions of the keys, as many as fit in a line. */
  keys(): string[] {
    if (this.openPrompt) return ['return: apply', 'escape: cancel']

    const {view} = this.page
    const optional = [
      ...(view.open ? ['return: open'] : []),
      ...view.prompts.map(({key}) => `${key}: ${KEYS[key]}`),
      ...(view.keys.length > 0 ? ['s: sort'] : []),
      ...view.actions.map(({key}) => `${key}: ${KEYS[key]}`),
      'c: context',
    ]

    const always = ['?: keys', 'q: quit']
    while (optional.length > 0 && [...optional, ...always].join('  ').length > this.size.width) {
      optional.pop()
    }
    return [...optional, ...always]
  }
}

const openPage = (page: BrowsePage, tab = Object.keys(page.tabs)[0]!): OpenPage => ({
  ...page,
  tab,
  view: page.tabs[tab]!(),
})

/** All keys, with what they do for the selected item. */
function helpPage({prompts, keys, actions}: View): BrowsePage {
  const described = [
    ...prompts.map(({key, label}) => `${key.padEnd(12)} ${capitalize(KEYS[key])}: ${label}`),
    ...actions.map(({key, line}) => `${key.padEnd(12)} ${capitalize(KEYS[key])}: nats ${line}`),
  ]
  const here = [...described, ...keys]
  const text = here.length > 0 ? `${HELP}\n\nHere:\n${here.join('\n')}` : HELP
  return createPage('Keys', () => new TextView(async () => text))
}

const capitalize = (word: string): string => `${word[0]!.toUpperCase()}${word.slice(1)}`
