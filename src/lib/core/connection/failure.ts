import {CliError, ExitCode} from '../base/errors.ts'
import {quote} from '../base/text.ts'
import {goDuration} from '../output/human.ts'
import {ServerFault} from '../wire/fault.ts'
import {ProxyRefusal} from '../wire/http-proxy.ts'
import {type ConnectStage, formatUrl, isWebSocket, type Server} from '../wire/server.ts'
import {NoTlsOffered} from '../wire/transport.ts'
import type {Login} from './auth.ts'
import {findProxy} from './proxy.ts'
import {describeSource, type Settings} from './settings.ts'

export type ConnectionFailure = {server: string; problem: string; hint: string; exitCode: number}

export type Attempt = {
  error: Error & {code?: string}
  stage: ConnectStage
  encrypted: boolean
  server: Server
  settings: Settings
  login: Login
}

type Explanation = [problem: string, hint: string, exitCode?: number]

const {Auth, Timeout, Unreachable} = ExitCode
const FORBIDDEN = 403
const PROXY_LOGIN_REQUIRED = 407
export const HTTP_HINT =
  'an http:// address is usually a monitoring port: `nats top` and `nats server list`, `info`, `report` and `doctor` read it with --monitor URL'
const CHECK_LOG = 'check the log of the server'
const CHECK_NETWORK = 'check the address, and the network of this machine'

export function explainFailure(attempt: Attempt): ConnectionFailure {
  const {source} = attempt.settings.server
  const from = source.from === 'context' ? ` (context "${source.name}")` : ''
  const [problem, hint, exitCode = Unreachable] = explain(attempt)
  const server = `${formatUrl(attempt.server)}${from}`
  const isHttpPort = attempt.server.isHttp && attempt.stage === 'info'
  return {server, problem, hint: isHttpPort ? HTTP_HINT : hint + suggestProxy(attempt), exitCode}
}

/** Scripts have HTTPS_PROXY set for other programs, so it is not used. */
function suggestProxy({stage, settings}: Attempt): string {
  const name = ['HTTPS_PROXY', 'https_proxy'].find((variable) => process.env[variable])
  const isUnreached = ['resolve', 'connect', 'info', 'websocket'].includes(stage)
  const isDefault = settings.server.source.from === 'default'
  if (!name || !isUnreached || isDefault || findProxy(settings)) return ''
  return `; ${name} is not used: to connect through it, pass --http-proxy "$${name}"`
}

function explain(attempt: Attempt): Explanation {
  const {error, stage, server, settings} = attempt
  if (error instanceof CliError) return [error.message, error.hint ?? '', error.exitCode]
  if (error.name === 'TimeoutError') return explainTimeout(attempt)
  if (refusesLogin(error)) return explainRefusal(attempt)
  if (stage === 'proxy') return explainProxy(attempt)
  if (error instanceof ServerFault) {
    return [
      error.message,
      'check that it is a NATS server, and that nothing in between changes its data',
    ]
  }
  if (error.name === 'ProtocolError') {
    return [`the server reports: ${quote(error.message)}`, CHECK_LOG]
  }

  const tls = explainTls(attempt)
  if (tls) return tls

  const {code = '', message} = rootCause(error)
  if (code === 'ECONNREFUSED') {
    const port = server.port === 4222 ? '' : ` --port ${server.port}`
    return [
      'connection refused',
      `no servers available for connection; to start one for testing: nats server run${port}`,
    ]
  }

  if (code === 'ENOTFOUND') return [`no such host: ${server.host}`, 'check the name of the server']
  if (code === 'EAI_AGAIN') {
    return [`cannot resolve ${server.host} at the moment`, 'check the DNS and the network']
  }
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH') {
    return ['no route to the host', CHECK_NETWORK]
  }
  if (stage === 'websocket') {
    return [
      'it is not a websocket server',
      `use nats:// unless this is a websocket port (${error.message})`,
    ]
  }

  if (stage === 'info') {
    const websocket = isWebSocket(server) ? '' : '; a websocket port needs ws://'
    const tlsFirst = settings.tlsfirst.value
      ? ''
      : '; a server that starts with TLS needs --tlsfirst'
    return ['it is not a NATS server', `check the port${websocket}${tlsFirst}`]
  }

  return [
    code === 'ECONNRESET' || code === 'EPIPE' ? 'the server closed the connection' : message,
    CHECK_LOG,
  ]
}

function explainTimeout({stage, server, settings}: Attempt): Explanation {
  const {value, source} = settings.timeout
  const limit = `within ${goDuration(value)} (${source.from === 'default' ? '--timeout' : source.name})`
  const tlsFirst = settings.tlsfirst.value ? '' : '; one that starts with TLS needs --tlsfirst'
  const proxy = findProxy(settings)
  const problems: Record<ConnectStage, [string, string]> = {
    proxy: [`the ${proxy?.kind} proxy did not answer`, `check --${proxy?.flag}`],
    resolve: [`the name ${server.host} was not resolved`, 'check the DNS of this machine'],
    connect: ['no answer', 'check the address, and whether a firewall blocks it'],
    websocket: [
      'it accepted the connection but sent nothing',
      'check that this is a websocket port',
    ],
    info: [
      'it accepted the connection but sent nothing',
      `check that it is a NATS server${tlsFirst}`,
    ],
    tls: ['the TLS handshake did not finish', 'check that it is a NATS server with TLS'],
    login: ['it did not answer the login', `the server may be overloaded or stuck; ${CHECK_LOG}`],
  }

  const [problem, hint] = problems[stage]
  return [`${problem} ${limit}`, hint, Timeout]
}

export function refusesLogin({name, message}: Error): boolean {
  const named = name === 'AuthorizationError' || name === 'UserAuthenticationExpiredError'
  return (
    named || (name === 'ProtocolError' && /authenticat|authoriz|account|credential/i.test(message))
  )
}

function explainRefusal({error, login: {sent, unused}}: Attempt): Explanation {
  const reason = error.message.replace(/\b[a-z]/g, (letter) => letter.toUpperCase())
  const notSent = unused.length > 0 ? `; not sent: ${unused.join('; ')}` : ''
  return sent.length === 0
    ? [
        `${reason}: the server requires credentials, but none were sent${notSent}`,
        'give --user and --password, --token, --creds or --nkey, or a context with credentials',
        Auth,
      ]
    : [
        `${reason}: the server rejected ${sent.join(' and ')}${notSent}`,
        'check the credentials; `nats context explain` shows their sources',
        Auth,
      ]
}

function explainProxy({error, settings, server}: Attempt): Explanation {
  const {code, message} = rootCause(error)
  const {flag, setting, kind, scheme} = findProxy(settings)!
  const from = describeSource(setting, flag)
  const status = error instanceof ProxyRefusal ? error.status : undefined
  if (status === PROXY_LOGIN_REQUIRED || (!status && /authentication/i.test(message))) {
    return [
      `the ${kind} proxy rejected the user`,
      `use ${scheme}://USER:PASSWORD@HOST:PORT (${from})`,
      Auth,
    ]
  }

  const reason = status ? message : /rejected connection - (\w+)/.exec(message)?.[1]
  if (reason) {
    return [
      `the ${kind} proxy cannot connect to ${server.host}: ${reason}`,
      status === FORBIDDEN
        ? `the proxy must allow CONNECT to port ${server.port}`
        : 'check the name and port of the server as seen from the proxy',
    ]
  }

  return [
    `cannot connect to the ${kind} proxy: ${code === 'ECONNREFUSED' ? 'connection refused' : message}`,
    `check the proxy (${from})`,
  ]
}

const UNKNOWN_CA =
  /SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY_LEAF|CERT_UNTRUSTED|CERT_SIGNATURE_FAILURE/
const NOT_TLS =
  /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|UNEXPECTED_MESSAGE|HTTP_REQUEST|RECORD_LAYER/
const CERTIFICATE_REFUSED =
  /CERTIFICATE_REQUIRED|BAD_CERTIFICATE|UNKNOWN_CA|CERTIFICATE_UNKNOWN|HANDSHAKE_FAILURE|ALERT_CERTIFICATE/

function explainTls({error, stage, encrypted, server, settings}: Attempt): Explanation | undefined {
  const {code = '', message} = error
  const {tlscert, tlsca} = settings
  const ca = tlsca && describeSource(tlsca, 'tlsca')

  if (error instanceof NoTlsOffered) {
    const requiredBy =
      ca ??
      (server.scheme !== 'tls' && tlscert ? describeSource(tlscert, 'tlscert') : 'the tls:// URL')
    return [
      'the server does not support TLS',
      `${requiredBy} requires TLS; omit it only if an unencrypted connection is safe`,
    ]
  }

  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const {cert} = error as {cert?: {subjectaltname?: string; subject?: {CN?: string}}}
    const names = cert?.subjectaltname?.replace(/(DNS|IP Address):/g, '') ?? cert?.subject?.CN
    return [
      `the server certificate is not for ${server.host}, but for ${names ?? 'another name'}`,
      'use one of its names',
    ]
  }

  if (code === 'CERT_HAS_EXPIRED') {
    return ['the server certificate has expired', 'renew it on the server']
  }
  if (code === 'CERT_NOT_YET_VALID') {
    return ['the server certificate is not valid yet', 'check the clocks of both machines']
  }
  if (UNKNOWN_CA.test(code)) {
    return [
      'the server certificate is signed by an unknown authority',
      ca ? `${ca} is another authority` : 'give the authority: --tlsca FILE',
    ]
  }
  if (NOT_TLS.test(code)) {
    return [
      'the server does not start with TLS',
      server.scheme === 'wss' ? 'use ws://' : 'omit --tlsfirst',
    ]
  }

  // A refused certificate is reported after the handshake, and the connection may end before that.
  const isCut = stage === 'login' && encrypted && (code === 'ECONNRESET' || code === 'EPIPE')
  if (CERTIFICATE_REFUSED.test(code) || isCut) {
    return tlscert
      ? [
          'the server rejected the client certificate',
          `check ${describeSource(tlscert, 'tlscert')}: the server must trust its authority`,
          Auth,
        ]
      : ['the server requires a client certificate', 'give --tlscert and --tlskey', Auth]
  }
  if (/^ERR_(SSL|TLS)/.test(code)) return [`TLS failed: ${message}`, CHECK_LOG]
}

/** The error inside the wrappers of nats.js and Node; the first one if several addresses failed. */
function rootCause(error: Error & {code?: string}): Error & {code?: string} {
  const inner = error instanceof AggregateError ? error.errors[0] : error.cause
  return inner instanceof Error ? rootCause(inner) : error
}

/**
 * Combines the failures of all servers. A refused login is the most specific cause, a timeout the
 * least.
 */
export function connectionError(failures: ConnectionFailure[]): CliError {
  const rank = ({exitCode}: ConnectionFailure) =>
    [Auth, Unreachable, Timeout].indexOf(exitCode as 4)
  const [first] = failures.toSorted((a, b) => rank(a) - rank(b))
  const {exitCode, hint, server, problem} = first!
  const message =
    failures.length === 1
      ? `cannot connect to ${server}: ${problem}`
      : `cannot connect to any of ${failures.length} servers\n${failures.map((one) => `  ${one.server}: ${one.problem}`).join('\n')}`
  return new CliError(message, {exitCode, hint})
}
