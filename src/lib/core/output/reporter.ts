/** A line for stderr. */
export type Notice = {
  /** The whole line, with `WARNING: ` if it is a warning. */
  text: string
  isWarning?: boolean
  /** Whether --json omits it. */
  isOptional?: boolean
  /** Whether it shows headers, values or --trace, which are never taken for advice and changed. */
  isData?: boolean
}

/** For code that returns warnings beside other lines. */
export const toWarning = (text: string): Notice => ({text: `WARNING: ${text}`, isWarning: true})

/**
 * Prints status lines and warnings. The base command creates one, and passes it to library code.
 */
export class Reporter {
  readonly report: (notice: Notice) => void

  constructor(report: (notice: Notice) => void) {
    this.report = report
  }

  /** Prints a status line, unless --json is given. */
  notice(text: string): void {
    this.report({text, isOptional: true})
  }

  /** Like `notice`, for headers and values: see `Notice.isData`. */
  showData(text: string): void {
    this.report({text, isOptional: true, isData: true})
  }

  /** Prints a status line, also with --json. */
  inform(text: string): void {
    this.report({text})
  }

  /** Prints `WARNING: ` and the text, also with --json. */
  warn(text: string): void {
    this.report(toWarning(text))
  }

  /** Like `warn`, but not with --json. */
  warnUnlessJson(text: string): void {
    this.report({...toWarning(text), isOptional: true})
  }

  /** Returns a reporter that changes each line. */
  map(change: (notice: Notice) => Notice): Reporter {
    return new Reporter((notice) => this.report(change(notice)))
  }

  /** Returns a reporter that prints only the lines for which `keep` returns true. */
  filter(keep: (notice: Notice) => boolean): Reporter {
    return new Reporter((notice) => keep(notice) && this.report(notice))
  }

  /** Returns a reporter that puts a text in front of each line. */
  withPrefix(prefix: string): Reporter {
    return this.map((notice) => ({...notice, text: prefix + notice.text}))
  }

  /** Returns a reporter that prints all lines, also with --json. */
  evenWithJson(): Reporter {
    return this.map((notice) => ({...notice, isOptional: false}))
  }

  /** Returns a reporter that omits what --json would omit. */
  withoutOptional(): Reporter {
    return this.filter(({isOptional}) => !isOptional)
  }

  /** Returns a reporter that prints each text once. */
  withoutRepeats(): Reporter {
    const printed = new Set<string>()
    return this.filter(({text}) => {
      const isNew = !printed.has(text)
      printed.add(text)
      return isNew
    })
  }
}

/** For work that the user did not ask for, such as completion. */
export const SILENT = new Reporter(() => {})

/** Passes the lines on without printing them, for example to a list or to another thread. */
export const forwardTo = (receive: (notice: Notice) => void): Reporter => new Reporter(receive)
