import {isObject} from '#core/base/json.ts'
import {toObject} from '#core/base/objects.ts'
import {MASK, maskSeeds} from '#core/base/secrets.ts'

/** An authorization request has the login of the client in these fields. */
const SECRET_FIELDS = ['pass', 'auth_token']

/** Masks seeds, and the login in an authorization request. */
export function hideSecrets(claims: {nats: object}): unknown {
  const {connect_opts: login} = claims.nats as {connect_opts?: unknown}
  // Server 2.10 repeats a token as the name of the user. The JWT of a bearer user is a token, too.
  const tokens = isObject(login) ? [login.auth_token, login.sig ? undefined : login.jwt] : []

  const hide = (value: unknown, field = ''): unknown => {
    if (typeof value === 'string') {
      const isSecret = SECRET_FIELDS.includes(field) || tokens.includes(value)
      return value && isSecret ? MASK : maskSeeds(value)
    }
    if (Array.isArray(value)) return value.map((item) => hide(item))
    if (!isObject(value)) return value
    return toObject(
      Object.entries(value).map(([name, inner]) => [maskSeeds(name), hide(inner, name)]),
    )
  }
  return hide(claims)
}
