// A responder passes on no secrets (hide.ts). So a `nats` in its program reads the login from the
// file of the responder's context, or refuses to connect.

import {UsageError} from '#core/base/errors.ts'
import {findContext, type SavedContext} from '../context-store/store.ts'
import type {Variables} from '../inheritance.ts'
import type {Choice} from '../levels.ts'
import {variablesOf} from '../parent.ts'
import {parseUnusedServers} from '../settings/servers.ts'
import type {Settings} from '../settings/settings.ts'
import {listSettings, textSettings} from '../settings/table.ts'
import {listAddresses, listLoginSources, SECRET_SETTINGS, sendsLogin} from './login.ts'

/**
 * The settings of a command that uses the context of a responder. The file of the context
 * replaces the variables that were derived from it.
 *
 * @throws UsageError without the responder's login, since another one can be in another account; as
 *   restoreSecrets
 */
export async function resolveBelowResponder(
  choice: Choice,
  resolve: (env: Variables, saved: SavedContext) => Promise<Settings>,
): Promise<Settings> {
  const saved = choice.context!
  const ignored = [...choice.ignored, ...(saved.passedIn ?? [])]
  const settings = await resolve(variablesOf({...choice, ignored}), restoreSecrets(saved))
  const {addresses, isFromFlags} = saved.hiddenLogin!
  const isAtResponder = addresses.join() === listAddresses(settings.server.value).join()
  const identities = listLoginSources(settings, listSettings('identity'))
  const hasOwnLogin = identities.some(({from}) => from !== 'context')
  if (!isAtResponder || hasOwnLogin || (sendsLogin(settings) && !isFromFlags)) return settings
  throw new UsageError(
    'the responder that runs this program does not pass on the login of its flags',
    'save the login with `nats context add NAME`, and start the responder with --context NAME. To go on without a login, add --no-context',
  )
}

/** @throws NotFoundError if the file is gone; UsageError if it is now for other servers */
function restoreSecrets(saved: SavedContext): SavedContext {
  if (!saved.path) return saved
  const {context: inFile} = findContext(saved.path)
  const [now, before] = [inFile, saved.context].map(({url}) => parseUnusedServers(url))
  if (listAddresses(now!).join() !== listAddresses(before!).join()) {
    throw new UsageError(
      `context "${saved.name}" has other servers than when the responder started`,
      'restart the responder',
    )
  }

  const context = {...saved.context}
  for (const name of ['server', ...SECRET_SETTINGS] as const) {
    const {key} = textSettings[name]
    context[key] = inFile[key]
  }
  return {...saved, context}
}
