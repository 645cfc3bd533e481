import {UsageError} from '#core/base/errors.ts'
import type {Context} from '#core/connection/context-store/context.ts'
import {toDataUrl} from '#core/connection/login/embed.ts'
import {isReadableOnce, readLocation} from '#core/connection/login/secrets.ts'
import {acceptsInlineSecret, checkReference} from './references.ts'

/**
 * Replaces file names by the contents of the files, where the Go client supports it: not for TLS
 * files.
 */
export function embedFiles(context: Context): Context {
  const embedded = {...context}
  for (const key of ['creds', 'nkey', 'user_jwt', 'user_seed'] as const) {
    const value = context[key]
    // Only files are embedded. A variable is still read by each command.
    if (value === '' || value.startsWith('env://')) continue

    const found = checkReference(key, value)
    // A pipe is no location to save, but its content can be embedded.
    if (found.state === 'ERROR' && !isReadableOnce(value)) {
      throw new UsageError(`--embed: cannot read ${key}: ${found.reason}`)
    }
    // The other states are not files: the secret is embedded already, or comes from nsc or op.
    if (found.state !== 'OK' && found.state !== 'ERROR') continue

    // A JWT or seed is saved as it is. Other files become data: URLs.
    const isInline = acceptsInlineSecret(key)
    const text = readLocation(value, `--embed: ${key}`, isInline)
    embedded[key] = isInline ? text.trim() : toDataUrl(text)
  }
  return embedded
}
