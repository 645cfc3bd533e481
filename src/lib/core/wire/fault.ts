import type {ServerInfo} from '@nats-io/nats-core/internal'
import {isCostly, parsePlainJson} from '#core/base/json.ts'

/** The server violates the protocol. */
export class ServerFault extends Error {
  override name = 'ServerFault'
}

/** The other side has closed the connection without a reason. It may be the server or a proxy. */
export class ClosedByPeer extends Error {
  constructor() {
    super('the connection was closed')
  }
}

export const notTheProtocol = (cause?: unknown) =>
  new ServerFault('its response is not the NATS protocol', {cause})

/** Whether an error was caused or sent by the server, and is not a fault of this program. */
export const isFromServer = (error: Error): boolean =>
  error instanceof ServerFault || error.name === 'ProtocolError'

/**
 * Whether the login reached the server too late (`authorization.timeout`). The server has not seen
 * the credentials, although nats.js has the same class for this error as for a refusal.
 */
export const isLateLogin = ({name, message}: Error): boolean =>
  name === 'AuthorizationError' && /authentication timeout/i.test(message)

/**
 * Whether the server has rejected the credentials, or they have expired. It reports an auth callout
 * that does not answer in the same words as a wrong password.
 */
export const rejectsCredentials = (error: Error): boolean =>
  error.name === 'UserAuthenticationExpiredError' ||
  (error.name === 'AuthorizationError' && !isLateLogin(error))

/**
 * Whether this connection, or the next one, works after an error (-ERR) from the server. Other
 * errors are caused by what was sent.
 */
export const isRecoverable = ({message}: Error): boolean =>
  /stale connection|slow consumer|maximum .*(connections|subscriptions)|timeout|shutdown|authenticat|authoriz|account|credential/i.test(
    message,
  )

export function checkedInfo(operation: Buffer): Buffer {
  let info: unknown
  try {
    info = parsePlainJson(operation.toString('utf8', 'INFO'.length))
  } catch {}

  // nats.js reads it with JSON.parse.
  const json = JSON.stringify(checkInfo(info))
  if (isCostly(json)) throw new ServerFault('its INFO has too many numeric keys')
  return Buffer.from(`INFO ${json}\r\n`)
}

/**
 * Checks the fields of INFO that nats.js relies on
 * (https://docs.nats.io/reference/reference-protocols/nats-protocol#info). Replaces a max_payload
 * of -1 (no limit), and drops advertised addresses that cannot be used, such as `:4222`.
 */
export function checkInfo(info: unknown): ServerInfo {
  const fail = (problem: string) => new ServerFault(`its INFO ${problem}`)
  if (typeof info !== 'object' || info === null || Array.isArray(info)) {
    throw fail('is not a JSON object')
  }

  const {
    version,
    max_payload: max,
    connect_urls: urls,
    server_id: id,
  } = info as {[field: string]: unknown}
  if (typeof id !== 'string') throw fail('has no valid server_id')
  if (typeof version !== 'string' || !/\d+\.\d+\.\d+/.test(version)) {
    throw fail('has no valid version')
  }
  if (!Number.isInteger(max) || (max as number) < -1) {
    throw fail('has no valid max_payload')
  }
  const isText = (url: unknown) => typeof url === 'string'
  if (urls !== undefined && urls !== null && !(Array.isArray(urls) && urls.every(isText))) {
    throw fail('has connect_urls that are not addresses')
  }

  const checked = {...(info as ServerInfo)}
  if (max === -1) checked.max_payload = Number.MAX_SAFE_INTEGER
  checked.connect_urls &&= checked.connect_urls.filter(isAddress)
  return checked
}

const isAddress = (value: string): boolean =>
  value !== '' && !/\s/.test(value) && URL.canParse(`http://${value}`)
