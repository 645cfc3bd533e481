import type {GoCompatibility} from '#core/base/compat.ts'
import type {Reporter} from '#core/output/reporter.ts'

type Values = {[name: string]: unknown}

const WITHOUT_ZONE = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d)?)?$/

/** With NATS_COMPAT=go: warns of differences that a script would not notice. */
export function warnOfDifferences(
  {difference, utcTimeInputs = []}: GoCompatibility,
  {flags, args}: {flags: Values; args: Values},
  reporter: Reporter,
): void {
  const differ = (text: string) => reporter.warn(`unlike the Go client, ${text}`)
  if (difference?.flags.every((name) => flags[name])) differ(difference.text)

  const time = utcTimeInputs
    .flatMap((name) => flags[name] ?? args[name])
    .find((value) => WITHOUT_ZONE.test(String(value)))
  if (time && new Date().getTimezoneOffset() !== 0) differ(`${time} is local time; add Z for UTC`)
}
