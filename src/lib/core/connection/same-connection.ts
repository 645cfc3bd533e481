import {maskUrls} from '#core/base/secrets.ts'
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

/** Selects the flags that another command needs to reach the same streams, without secrets. */
export const sameConnection = (given: {[name: string]: unknown}): string[] =>
  CONNECTION.flatMap((name) => {
    const value = given[name]
    if (value === true) return [`--${name}`]
    if (typeof value !== 'string') return []
    if (name === 'server') return ['--server', maskUrls(value)]
    return [`--${name}`, LOCATIONS.includes(name) ? shownLocation(value) : value]
  })
