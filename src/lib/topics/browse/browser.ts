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

/** The state of `nats browse`: a stack of pages with the visible one at its end. */
export class Browser {
  private readonly options: Options
  private target: BrowseTarget
  private section = 0
  private pages: OpenPage[]
  private asked: {prompt: Prompt; text: string} | undefined
  /** Aborts the search that is running. */
  private search: AbortController | undefined
  private notice = ''
  private fault = ''
  /** Servers that are down, shown below the title of every page. */
  private alert: Problem | undefined
  /** The number of the last request for data, and of the last one that is complete. */
  private requested = 1
  private completed = 0
  private pausedUntil = 0
  /** Keys that wait for the requested data: the first one needs it. */
  private waiting: string[] = []
  /** Keys must not act on the previous context. */
  private isSwitching = false

  constructor(options: Options) {
    this.options = options
    this.target = options.target
    this.pages = [opened(options.target.sections[0]!)]
  }

  private get page(): OpenPage {
    return this.pages.at(-1)!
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
    const request = this.requested
    if (request === this.completed && performance.now() < this.pausedUntil) return this

    const before = process.cpuUsage()
    let fault = ''
    try {
      await this.page.view.load(this.size)
    } catch (error) {
      const {message, hint} = describeError(error)
      fault = hint ? `${message}: ${hint}` : message
    }

    if (request !== this.requested) return this
    const {user, system} = process.cpuUsage(before)
    this.pausedUntil = performance.now() + (PAUSE_FACTOR * (user + system)) / 1000
    this.fault = fault
    this.alert = this.target.outage?.describe()
    this.completed = request

    const waiting = this.waiting
    this.waiting = []
    for (const key of waiting) this.press(key)
    return this
  }

  /**
   * Handles a key.
   *
   * @returns false for one that ends the program
   */
  press(key: string): boolean {
    if (key === 'resize') return this.request()
    if (this.asked) return this.type(this.asked, key)
    if (key === 'q' || key === 'ctrl+c') return false

    if (this.isSwitching || (key !== 'escape' && this.waiting.length > 0)) {
      this.waiting.push(key)
      return true
    }

    this.notice = ''
    const {view} = this.page

    // Without the data, the selection cannot move, and the next key would act on another item than
    // the user meant.
    if (
      !view.isReady &&
      this.completed < this.requested &&
      getScrollDistance(key, 1) !== undefined
    ) {
      this.waiting.push(key)
      return true
    }

    const needsData = view.press(key, this.size)
    if (needsData !== undefined) return needsData ? this.request() : true
    return this.runShortcut(key)
  }

  /** Handles a key that the view does not know. Returns as `press`. */
  private runShortcut(key: string): boolean {
    const {view} = this.page
    if (key === 'escape') return this.goBack()
    if (this.target.sections[Number(key) - 1]) return this.show(Number(key) - 1)

    const prompt = view.prompts.find((prompt) => prompt.key === key)
    if (prompt) {
      this.asked = {prompt, text: prompt.initial()}
    } else if (key === 'tab') {
      return this.switchTab()
    } else if (key === '?') {
      return this.open(helpPage(view))
    } else if (key === 'r') {
      return this.request()
    } else if (key === 'c') {
      return this.open(contextList(this.target.place, (name) => void this.switchTo(name)))
    } else if (key === ':') {
      this.options.run('')
    } else if (this.completed < this.requested) {
      this.waiting.push(key)
    } else {
      this.use(key, view)
    }

    return true
  }

  /** Handles a key for the selected item. */
  private use(key: string, view: View): void {
    const page = key === 'return' ? view.open?.() : undefined
    if (page) this.open(page)
    const action = view.actions.find((action) => action.key === key)
    if (action) this.options.run(action.line)
  }

  private type(asked: {prompt: Prompt; text: string}, key: string): true {
    if (key === 'return') this.apply(asked.prompt, asked.text)
    if (['return', 'escape', 'ctrl+c'].includes(key)) this.asked = undefined
    else if (key === 'backspace') asked.text = [...asked.text].slice(0, -1).join('')
    else if (key === 'ctrl+u') asked.text = ''
    else if ([...key].length === 1) asked.text += key
    return true
  }

  private async apply({apply}: Prompt, text: string): Promise<void> {
    const search = new AbortController()
    // The next keys wait for the result.
    this.requested++

    try {
      const searching = apply(text, search.signal)
      if (searching) this.search = search
      await searching
    } catch (error) {
      this.notice = describeError(error).message
    }

    if (this.search === search) this.search = undefined
    this.request()
  }

  /** Replaces everything on the screen by another context, if it can be reached. */
  private async switchTo(context: string): Promise<void> {
    this.isSwitching = true
    this.requested++
    this.notice = `Connecting to ${context} …`

    try {
      this.target = await this.options.connect(context)
      this.notice = ''
      this.alert = undefined
      this.section = 0
      this.pages = [opened(this.target.sections[0]!)]
    } catch (error) {
      const {message, hint} = describeError(error)
      this.notice = hint ? `${message}: ${hint}` : message
      // The waiting keys were meant for the other context.
      this.waiting = []
    }

    this.isSwitching = false
    this.request()
  }

  private request(): true {
    this.requested++
    this.options.refresh()
    return true
  }

  private show(section: number): true {
    this.section = section
    this.pages = [opened(this.target.sections[section]!)]
    return this.request()
  }

  private open(page: BrowsePage): true {
    this.pages.push(opened(page))
    return this.request()
  }

  private goBack(): true {
    this.waiting = []
    this.search?.abort()
    if (this.search || this.pages.length === 1) return true
    this.pages.pop()
    return this.request()
  }

  private switchTab(): true {
    const {page} = this
    const labels = Object.keys(page.tabs)
    if (labels.length === 1) return true
    const tab = labels[(labels.indexOf(page.tab) + 1) % labels.length]!
    this.pages.splice(-1, 1, opened(page, tab))
    return this.request()
  }

  draw(): Text {
    const {styles} = this.options
    const {size, page, target} = this
    const {sections} = target
    const labels = sections.map(({title}, i) =>
      i === this.section ? styles.inverse(`[${i + 1} ${title}]`) : ` ${i + 1} ${title} `,
    )
    const drawn = page.view.draw(size, styles)
    const reason = this.reason().split('\n')
    const lines =
      drawn.length > 0
        ? drawn
        : reason.flatMap((line) => wrap(line, size.width)).slice(0, size.height)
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

  /** Why there is nothing to show. */
  private reason(): string {
    if (this.completed < this.requested) return 'Reading …'
    if (!this.fault) return this.page.view.empty
    return `${this.fault}\n\nPress r to try again, c for another context, or 5 for the servers.`
  }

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

  private status(isDrawn: boolean): Text {
    const {asked, notice, fault} = this
    const {red, yellow, bold} = this.options.styles
    if (asked) return styled`${bold(`${asked.prompt.label}:`)} ${asked.text}▏`
    if (this.search) return 'Searching … (escape stops)'

    const {problem} = this.page.view
    if (notice || (isDrawn && fault)) return red(this.folded(notice || fault))
    if (!problem) return ''

    const {severity, evidence} = problem
    return severity === 'critical'
      ? red(this.folded(`CRITICAL: ${evidence}`))
      : yellow(this.folded(toWarning(evidence).text))
  }

  /** Breaks a text into the lines for the status. */
  private folded(text: string): string {
    const {width} = this.size
    const [first = '', ...others] = wrap(text.replaceAll('\n', ' '), width, textWidth)
    if (statusLines() === 1) return cut([first, ...others].join(' '), width)
    if (others.length === 0) return `\n${first}`
    return `${first}\n${cut(others.join(' '), width)}`
  }

  /** Descriptions of the keys, as many as fit in a line. */
  keys(): string[] {
    if (this.asked) return ['return: apply', 'escape: cancel']

    const {view} = this.page
    const own = [
      ...(view.open ? ['return: open'] : []),
      ...view.prompts.map(({key}) => `${key}: ${KEYS[key]}`),
      ...(view.keys.length > 0 ? ['s: sort'] : []),
      ...view.actions.map(({key}) => `${key}: ${KEYS[key]}`),
      'c: context',
    ]

    const always = ['?: keys', 'q: quit']
    while (own.length > 0 && [...own, ...always].join('  ').length > this.size.width) own.pop()
    return [...own, ...always]
  }
}

const opened = (page: BrowsePage, tab = Object.keys(page.tabs)[0]!): OpenPage => ({
  ...page,
  tab,
  view: page.tabs[tab]!(),
})

/** All keys, with what they do for the selected item. */
function helpPage({prompts, keys, actions}: View): BrowsePage {
  const own = [
    ...prompts.map(({key, label}) => `${key.padEnd(12)} ${capital(KEYS[key])}: ${label}`),
    ...actions.map(({key, line}) => `${key.padEnd(12)} ${capital(KEYS[key])}: nats ${line}`),
  ]
  const here = [...own, ...keys]
  const text = here.length > 0 ? `${HELP}\n\nHere:\n${here.join('\n')}` : HELP
  return createPage('Keys', () => new TextView(async () => text))
}

const capital = (word: string): string => `${word[0]!.toUpperCase()}${word.slice(1)}`
