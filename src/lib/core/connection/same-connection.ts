// Without the flags of the running command, a suggested one would act on another server or domain.

import {LOGIN_FLAGS} from '#core/base/errors.ts'
import {MASK, maskServerUrls} from '#core/base/secrets.ts'
import {quoteForShell, shellLine} from '#core/base/text.ts'
import {isContextNamed, selectedContextName} from './context-store/store.ts'
import {LOCATIONS, shownLocation} from './login/location.ts'

const CONNECTION_FLAGS = [
  'context',
  'no-context',
  'server',
  'socks-proxy',
  'http-proxy',
  'user',
  'password',
  'token',
  ...LOCATIONS,
  'tlsname',
  'tlsfirst',
  'minimal-requests',
  'js-domain',
  'js-api-prefix',
]

type Given = {[name: string]: unknown}

/** The arguments that another command needs to reach the same streams, with masked secrets. */
export function selectConnectionFlags(flags: Given): string[] {
  const given: Given = {
    ...flags,
    context: flags.context || findContextOfVariable(flags),
    // A password alone would log in without a user, and so possibly to another account.
    user: flags.user ?? (flags.password ? process.env.NATS_USER : undefined),
  }
  return CONNECTION_FLAGS.flatMap((name) => {
    const value = given[name]
    if (value === true) return [`--${name}`]
    if (value === false && name === 'tlsfirst') return ['--no-tlsfirst']
    if (typeof value !== 'string') return []
    return [`--${name}`, maskValue(name, value, given)]
  })
}

function maskValue(flag: string, value: string, given: Given): string {
  // A user without a password is a token.
  const hasPassword = Boolean(given.password || process.env.NATS_PASSWORD)
  const isToken = flag === 'token' || (flag === 'user' && !hasPassword)
  if (value !== '' && (isToken || flag === 'password')) return MASK
  if (flag === 'server' || flag.endsWith('-proxy')) return maskServerUrls(value)
  if (!LOCATIONS.some((name) => name === flag)) return value
  return shownLocation(value, flag === 'jwt' || flag === 'seed')
}

/**
 * The context that the user has named in NATS_CONTEXT, unless it is the selected one. The variable
 * may have been set for this command only, so a suggested command needs --context.
 */
function findContextOfVariable(flags: Given): string | undefined {
  if (flags['no-context'] || !isContextNamed({})) return undefined
  const {NATS_CONTEXT: name} = process.env
  return name === selectedContextName() ? undefined : name
}

/**
 * The commands that act in a JetStream domain. It matches only `nats `, after which --js-domain is
 * inserted. Because of the flag `g`, `test` would keep a position between calls: use `search`.
 */
const JETSTREAM_COMMAND =
  /\bnats (?=(?:stream|consumer|kv|object|counter|dead-letters|backup|account|lint)\b)/g

/** The other commands that connect to a server. `re[qp]` is for `request` and `reply`. */
const OTHER_CONNECTING_COMMAND =
  /\bnats (?:pub|sub|re[qp]|apply|diff|export|events|service|bench|context explain|auth account (?:push|pull|query)|server (?!run|exec|generate|install|passwd))/

/** Messages put values in double quotes, and commands never. */
const QUOTED_VALUE = /("(?:[^"\\\n]|\\.)*")/

/**
 * Completes a hint or notice that suggests a command, unless that has the flags already.
 * --js-domain is written into each JetStream command, and the other flags follow on a new line.
 *
 * @param indent the spaces before the added line
 */
export function addConnectionFlags(text: string, given: Given, indent: number): string {
  // The parts with an odd index are values.
  const parts = text.split(QUOTED_VALUE)
  const advice = parts.filter((_, index) => index % 2 === 0).join(' ')
  if (advice.search(JETSTREAM_COMMAND) < 0 && !OTHER_CONNECTING_COMMAND.test(advice)) return text
  // A hint that asks for another login must not get the flags of the refused login.
  if (text.includes(LOGIN_FLAGS)) return text

  // --minimal-requests is not needed to reach the server.
  const {'js-domain': domain, 'minimal-requests': _, ...others} = given
  const domainFlag = domain ? `--js-domain ${quoteForShell(String(domain))}` : ''
  const addDomain = (part: string, index: number) =>
    index % 2 === 0 ? part.replace(JETSTREAM_COMMAND, () => `nats ${domainFlag} `) : part
  const lacksDomain = domainFlag !== '' && !text.includes(domainFlag)
  const withDomain = lacksDomain ? parts.map(addDomain).join('') : text

  const flags = shellLine`${selectConnectionFlags(others)}`
  if (flags === '' || text.includes(flags)) return withDomain
  return `${withDomain}\n${' '.repeat(indent)}to reach the same server, add ${flags}`
}
