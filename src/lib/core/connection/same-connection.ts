// Without the flags of the running command, a suggested one would act on another server or domain.

import {maskUrls} from '#core/base/secrets.ts'
import {quoteForShell, shellLine} from '#core/base/text.ts'
import {isContextNamed, selectedContext} from './context-store/store.ts'
import {shownLocation} from './login/location.ts'

const LOCATIONS = ['creds', 'nkey', 'tlscert', 'tlskey', 'tlsca']
const CONNECTION = [
  'context',
  'no-context',
  'server',
  ...LOCATIONS,
  'tlsname',
  'tlsfirst',
  'minimal-requests',
  'js-domain',
  'js-api-prefix',
]

type Given = {[name: string]: unknown}

/** Selects the flags that another command needs to reach the same streams, without secrets. */
export function sameConnection(flags: Given): string[] {
  const given: Given = {...flags, context: flags.context || findContextOfVariable(flags)}
  return CONNECTION.flatMap((name) => {
    const value = given[name]
    if (value === true) return [`--${name}`]
    if (typeof value !== 'string') return []
    if (name === 'server') return ['--server', maskUrls(value)]
    return [`--${name}`, LOCATIONS.includes(name) ? shownLocation(value) : value]
  })
}

/** The variable may have been set for one command only. */
function findContextOfVariable(flags: Given): string | undefined {
  if (flags['no-context'] || !isContextNamed({})) return undefined
  const {NATS_CONTEXT: name} = process.env
  return name === selectedContext() ? undefined : name
}

const JETSTREAM_COMMAND =
  /\bnats (?=(?:stream|consumer|kv|object|counter|dead-letters|backup|account|lint)\b)/g

const OTHER_COMMAND =
  /\bnats (?:pub|sub|re[qp]|apply|diff|export|events|service|bench|auth account (?:push|pull|query)|server (?!run|exec|generate|install|passwd))/

/**
 * Completes a hint or notice that suggests a command, unless that has the flags already.
 *
 * @param indent the spaces before the added line
 */
export function addConnectionFlags(text: string, given: Given, indent: number): string {
  if (text.search(JETSTREAM_COMMAND) < 0 && !OTHER_COMMAND.test(text)) return text

  const {'js-domain': domain, 'minimal-requests': _, ...others} = given
  const domainFlag = domain ? `--js-domain ${quoteForShell(String(domain))}` : ''
  const inDomain = text.includes(domainFlag)
    ? text
    : text.replace(JETSTREAM_COMMAND, () => `nats ${domainFlag} `)

  const flags = shellLine`${sameConnection(others)}`
  if (text.includes(flags)) return inDomain
  const login = given.user || given.token ? ', and the same login' : ''
  return `${inDomain}\n${' '.repeat(indent)}to reach the same server, add ${flags}${login}`
}
