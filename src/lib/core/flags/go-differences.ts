// With NATS_COMPAT=go: differences that a script would not notice are restored, or warned of.

type Parsed = {
  flags: {[name: string]: unknown}
  raw: {input: string; type: string; flag?: string}[]
}

const WITHOUT_ZONE = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d)?)?$/
/** Commands that take a time. In others, such a word is data. */
const WITH_TIMES = /^(consumer:(add|copy|edit|pause)|backup:edit)$/

export function handleDifferences(
  command: string,
  {flags, raw}: Parsed,
  warn: (text: string) => void,
): void {
  const differ = (text: string) => warn(`WARNING: unlike the Go client, ${text}`)

  if (command === 'publish' && flags.count === 0) flags.count = 1
  if (command === 'stream:find' && flags.invert && flags.expression) {
    differ('--invert also inverts --expression')
  }
  if (command.startsWith('bench:') && flags.csv) {
    differ('--csv counts each request and synchronous message once, not twice')
  }
  if (/^context:(info|ls)$/.test(command) && flags.json) {
    differ('--json shows passwords and tokens as ***; the file at "path" has them')
  }

  const time = raw.find(
    ({input, flag}) =>
      WITHOUT_ZONE.test(input) && (WITH_TIMES.test(command) || flag === 'schedule-at'),
  )
  if (time && new Date().getTimezoneOffset() !== 0) {
    differ(`${time.input} is local time; add Z for UTC`)
  }
}
