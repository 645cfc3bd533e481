import {MASK, maskSecrets} from '#core/base/secrets.ts'
import type {Traffic} from '#core/wire/connection.ts'
import {decompressResponse} from './compressed.ts'
import {parseProxy} from './settings/proxy.ts'
import type {Settings} from './settings/settings.ts'

const MAX_SHOWN_BYTES = 4096
/** The default maximum payload. Masks shorten a text, so any part of it may be shown. */
const MAX_MASKED_BYTES = 2 ** 20
/**
 * Replies to older requests are shown with the subject of their inbox instead of that of the
 * request.
 */
const MAX_REQUESTS = 1000

/**
 * Shows requests as `>>> SUBJECT` and replies as `<<< SUBJECT`, each followed by its body, without
 * secrets.
 */
export function traceTraffic(settings: Settings, trace: (text: string) => void): Traffic {
  const mask = masker(settings)
  const inbox = `${settings['inbox-prefix']?.value ?? '_INBOX'}.`
  const show = (arrow: string, subject: string, body: string) =>
    trace(mask(`${arrow} ${subject}${body === '' ? '' : `\n${body}`}`))

  /** The subject of the request for each inbox. */
  const requests = new Map<string, string>()
  return {
    published(subject, payload, options) {
      if (!options?.reply?.startsWith(inbox)) return
      requests.set(options.reply, subject)
      if (requests.size > MAX_REQUESTS) requests.delete(requests.keys().next().value!)
      show('>>>', subject, isKey(subject) ? formatSize(payload) : formatBody(payload, mask))
    },
    received(subject, data, headers) {
      if (!subject.startsWith(inbox)) return

      const header = new TextDecoder()
        .decode(data.subarray(0, headers))
        .trim()
        .replaceAll('\r\n', '\n')
      const request = requests.get(subject) ?? subject
      const payload = data.subarray(headers)
      const isCompressed = request.startsWith('$SYS.') && /^Content-Encoding: gzip$/m.test(header)
      const body = isDirectGet(request)
        ? formatSize(payload)
        : withoutValue(
            request,
            formatBody(isCompressed ? decompressResponse(payload) : payload, mask),
          )
      show('<<<', request, [header, body].filter((part) => part !== '').join('\n'))
    },
  }
}

/** Values of keys can be passwords for applications. */
const isKey = (subject: string) => /(^|\.)\$KV\./.test(subject)
/** The response is the value itself. */
const isDirectGet = (request: string) => /\.DIRECT\.GET\.KV_/.test(request)
const withoutValue = (request: string, body: string) =>
  /\.STREAM\.MSG\.GET\.KV_/.test(request) ? body.replace(/("data":")[^"]*/, `$1${MASK}`) : body

const formatSize = (payload: Uint8Array | string = '') => `(${Buffer.byteLength(payload)} bytes)`

/** It masks before it cuts, because the beginning of a secret would not be recognized. */
function formatBody(payload: Uint8Array | string = '', mask: (text: string) => string): string {
  const bytes = typeof payload === 'string' ? new TextEncoder().encode(payload) : payload
  const text = mask(new TextDecoder().decode(bytes.subarray(0, MAX_MASKED_BYTES)))
  if (bytes.length <= MAX_SHOWN_BYTES) return text
  return `${Buffer.from(text).toString('utf8', 0, MAX_SHOWN_BYTES)}… (${bytes.length} bytes)`
}

/**
 * Returns a function that masks the secrets of these settings, and text that looks like a secret.
 */
export function masker(settings: Settings): (text: string) => string {
  const secrets = [
    settings.password?.value,
    settings.token?.value,
    settings.jwt?.value,
    settings.seed?.value,
    parseProxy(settings)?.password,
    ...settings.server.value.flatMap(({user, password, path}) => [
      password ?? user,
      ...new URLSearchParams(path.split('?')[1]).values(),
    ]),
  ]

  const patterns = secrets
    .filter((secret): secret is string => !!secret)
    .map((secret) => new RegExp(`(?<!\\w)${RegExp.escape(secret)}(?!\\w)`, 'g'))
  return (text) =>
    patterns.reduce((masked, pattern) => masked.replace(pattern, MASK), maskSecrets(text))
}
