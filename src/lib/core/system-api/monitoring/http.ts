import {get as getPlain, type IncomingMessage} from 'node:http'
import {get as getSecure} from 'node:https'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {setDeadline} from '#core/base/timer.ts'
import {explainInvalidCertificate} from '#core/connection/tls/invalid-certificate.ts'
import {type OpenTls, withTlsOptions} from '#core/connection/tls/tls.ts'
import {bytes, formatWaitedTime} from '#core/output/human.ts'
import {withoutInsecureVariable} from '#core/wire/insecure-variable.ts'
import {isIpAddress, type TlsOptions} from '#core/wire/server.ts'

/** Enough for the details of 100,000 consumers, and less than the longest string of Node. */
const MAX_BYTES = 256 * 2 ** 20

export type HttpOptions = {
  /** For the whole response, in milliseconds. */
  timeout: number
  /** Needed for https://. */
  tls?: OpenTls
  signal: AbortSignal
}

/** The problem of one address. Its exit code applies if no address answers. */
export class AddressError extends CliError {}

/**
 * Requests one page. It follows no redirect and uses no proxy, so it contacts only this address.
 *
 * @throws AddressError unless a whole response arrives in time
 */
export async function getPage(
  url: URL,
  {timeout, tls, signal}: HttpOptions,
): Promise<{status: number; text: string}> {
  const late = new AbortController()
  const started = performance.now()
  const cancel = setDeadline(timeout, () => late.abort())
  const stop = () => late.abort()
  signal.addEventListener('abort', stop)

  try {
    signal.throwIfAborted()
    const response = await (tls && url.protocol === 'https:'
      ? withTlsOptions(tls, (options) => request(url, late.signal, withName(options, tls.name)))
      : request(url, late.signal))
    return {status: response.statusCode ?? 0, text: await readBody(response)}
  } catch (error) {
    if (error instanceof AddressError) throw error
    if (late.signal.aborted) {
      throw new AddressError(`it did not answer within ${formatWaitedTime(timeout, started)}`, {
        exitCode: ExitCode.Timeout,
      })
    }
    throw new AddressError(describeFailure(error as NodeJS.ErrnoException), {
      exitCode: ExitCode.Unreachable,
    })
  } finally {
    cancel()
    signal.removeEventListener('abort', stop)
  }
}

function request(url: URL, signal: AbortSignal, tls?: TlsOptions): Promise<IncomingMessage> {
  const get = tls ? getSecure : getPlain
  const options = {...tls, agent: false, signal}
  return new Promise((resolve, reject) => {
    withoutInsecureVariable(() => get(url, options, resolve)).on('error', reject)
  })
}

/** Checks the certificate for the name of --tlsname, and not for the host of the URL. */
function withName(options: TlsOptions, name?: string): TlsOptions {
  if (!name) return options
  return {
    ...options,
    servername: isIpAddress(name) ? undefined : name,
    checkServerIdentity: (_, peer) => options.checkServerIdentity(name, peer),
  }
}

async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > MAX_BYTES) throw new AddressError(`its answer is larger than ${bytes(MAX_BYTES)}`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

const FAILURES: {[code: string]: string} = {
  ECONNREFUSED: 'it refused the connection',
  ECONNRESET: 'it closed the connection',
  ENOTFOUND: 'its host name is unknown',
  EPROTO: 'it does not use TLS; try http://',
}

function describeFailure({
  code = '',
  message,
  hint,
}: NodeJS.ErrnoException & {hint?: string}): string {
  if (hint) return `${message}; ${hint}`
  const invalid = explainInvalidCertificate({code, message})
  if (invalid) return invalid.join('; ')
  if (code.startsWith('HPE_')) return 'it does not speak HTTP; give the monitoring port'
  if (/SELF_SIGNED|UNABLE_TO_(VERIFY|GET)/.test(code)) {
    return `${message}; give the authority with --tlsca`
  }
  return FAILURES[code] ?? (message.trim() || code)
}
