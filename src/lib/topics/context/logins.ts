import type {Context} from '#core/connection/context-store/context.ts'

/** The kinds of login and proxy in a context, with their fields. */
const FIELDS = {
  'the user and password': ['user', 'password'],
  'the token': ['token'],
  'the credentials': ['creds'],
  'the nsc user': ['nsc'],
  'the nkey': ['nkey'],
  'the JWT': ['user_jwt', 'user_seed'],
  'the SOCKS5 proxy': ['socks_proxy'],
  'the HTTP proxy': ['http_proxy'],
} as const satisfies {[kind: string]: (keyof Context)[]}

const IN_URL = 'the login in the URL'
type Kind = keyof typeof FIELDS | typeof IN_URL

/** For each kind, those that a connection would not use, or not use alone, beside it. */
const WINS_OVER: {[kind in Kind]?: Kind[]} = {
  'the user and password': [IN_URL, 'the credentials', 'the nkey', 'the JWT'],
  [IN_URL]: ['the token'],
  'the credentials': ['the nkey', 'the JWT'],
  'the nsc user': ['the nkey', 'the JWT'],
  'the nkey': ['the JWT'],
  'the SOCKS5 proxy': ['the HTTP proxy'],
  'the HTTP proxy': ['the SOCKS5 proxy'],
}

const URL_LOGIN = /(^|,)(\s*(?:\w+:\/\/)?)[^,]*@/g

function has(context: Partial<Context>, kind: Kind): boolean {
  if (kind === IN_URL) return context.url?.includes('@') === true
  return FIELDS[kind].some((field) => context[field])
}

/**
 * Removes the logins that would win over a newer one.
 *
 * @param sources the settings that the context was made of, the strongest first
 * @returns also a description of each removal
 */
export function removeOverruled(given: Context, sources: Partial<Context>[]) {
  const context = {...given}
  const removed: string[] = []
  const rank = (kind: Kind) => sources.findIndex((source) => has(source, kind))

  for (const [kind, losers] of Object.entries(WINS_OVER) as [Kind, Kind[]][]) {
    const newer = losers.find((loser) => has(context, loser) && rank(loser) < rank(kind))
    if (!newer || !has(context, kind)) continue

    if (kind === IN_URL) context.url = context.url.replace(URL_LOGIN, '$1$2')
    else for (const field of FIELDS[kind]) context[field] = ''
    removed.push(`${kind}, in favour of ${newer}`)
  }
  return {context, removed}
}
