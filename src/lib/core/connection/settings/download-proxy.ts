import {CliError, ExitCode} from '#core/base/errors.ts'

/**
 * The proxy for a download, as curl chooses it: the given one, or else HTTPS_PROXY or HTTP_PROXY,
 * unless NO_PROXY names the host or its domain.
 *
 * @throws CliError (5) if that is not the URL of an HTTP proxy
 */
export function findDownloadProxy(url: URL, given?: string, env = process.env): URL | undefined {
  const read = (name: string) => env[name.toLowerCase()] || env[name] || ''
  const variable = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = given || read(variable)
  const exceptions = read('NO_PROXY')
    .toLowerCase()
    .split(/[\s,]+/)
  if (!value || (!given && exceptions.some((exception) => covers(exception, url)))) return undefined

  const proxy = value.includes('://') ? value : `http://${value}`
  if (/^https?:/i.test(proxy) && URL.canParse(proxy)) return new URL(proxy)
  throw new CliError(
    `${given ? '--http-proxy' : variable} is not the URL of an HTTP proxy: http://HOST:PORT`,
    {
      exitCode: ExitCode.Unreachable,
    },
  )
}

function covers(exception: string, {host, hostname}: URL): boolean {
  const domain = exception.replace(/^\*?\./, '')
  const names = [host, hostname, hostname.replace(/^\[|\]$/g, '')]
  return (
    exception === '*' ||
    (domain !== '' && names.some((name) => name === domain || name.endsWith(`.${domain}`)))
  )
}
