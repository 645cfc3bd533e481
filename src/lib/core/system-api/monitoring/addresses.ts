import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {refuseCommaInLogin} from '#core/connection/settings/servers.ts'

const USUAL_PORT = '8222'

/**
 * Reads the values of --monitor. Each may be a list with commas.
 *
 * @throws UsageError for anything but an HTTP or HTTPS address
 */
export function parseAddresses(values: string[]): URL[] {
  for (const value of values) refuseCommaInLogin(value, '--monitor')
  const urls = values.flatMap((value) => value.split(',')).map((text) => parseAddress(text.trim()))
  return [...new Map(urls.map((url) => [showAddress(url), url])).values()]
}

function parseAddress(text: string): URL {
  const hasScheme = text.includes('://')
  const whole = hasScheme ? text : `http://${text}`
  // `n1:$PORT` with an unset variable must not select the default port.
  const hasEmptyPort = /^[^/]*\/\/[^/]*:(\/|$)/.test(whole)
  const url = hasEmptyPort ? undefined : URL.parse(whole)
  if (!url || !['http:', 'https:'].includes(url.protocol) || url.search || url.hash) {
    throw new UsageError(
      `--monitor: ${quote(text)} is not the address of a monitoring port`,
      'give the http_port or https_port of a server, for example http://n1.example.net:8222',
    )
  }

  const hasPort = /:\d+(\/|$)/.test(text)
  if (!hasScheme && !hasPort) url.port = USUAL_PORT
  return url
}

/** An address without its login, and without a slash at the end. */
export const showAddress = ({origin, pathname}: URL): string =>
  `${origin}${pathname.replace(/\/+$/, '')}`
