import tls from 'node:tls'
import {writeWarning} from '../output/warning.ts'
import {withoutInsecureVariable} from '../wire/insecure-variable.ts'
import {readSystemAuthorities} from './tls/authorities.ts'
import {createCertificateCheck} from './tls/verify.ts'

/**
 * `fetch` with the checks of certificates that all connections have. That of Bun does not show the
 * intermediate authorities, but is kept because it uses HTTPS_PROXY.
 */
export function fetchVerified(url: string, init: RequestInit): Promise<Response> {
  const {ca = []} = readSystemAuthorities()
  const checkServerIdentity = createCertificateCheck([...ca, ...tls.rootCertificates], writeWarning)
  // The `fetch` of Node has no options for TLS, and uses this default. That of Bun has.
  if (EXECUTABLE !== 'bun') tls.checkServerIdentity = checkServerIdentity
  const options = {...init, tls: {rejectUnauthorized: true, checkServerIdentity}}
  return withoutInsecureVariable(() => fetch(url, options))
}
