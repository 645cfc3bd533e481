// Writes the record with which a shell or command describes itself as a parent.

import {dirname, resolve} from 'node:path'
import {requestUrl} from '#core/wire/server.ts'
import {contextFolder, type SavedContext} from './context-store/store.ts'
import type {Origin, Parent, Passed, Variables} from './inheritance.ts'
import {PARENT_VARIABLE} from './parent.ts'
import type {Settings} from './settings/settings.ts'
import {contextSettings, hasFact, type SettingName} from './settings/table.ts'

type Description = {
  settings: Settings
  context?: SavedContext
  /** The variables that its commands get. */
  env: Variables
  findOrigin(variable: string, setting: SettingName): Origin
  /** The connection flags that are not in `env`. Only a shell has this list. */
  shellFlags?: Passed[]
}

/** The values of NATS_CONTEXT and of the record. */
export function describeAsParent(description: Description): Variables {
  const {settings, context, env, findOrigin, shellFlags} = description
  const variables = contextSettings.flatMap(({name: setting, env: variable}) =>
    variable ? {setting, variable, value: env[variable], from: findOrigin(variable, setting)} : [],
  )

  const {from} = settings.server.source
  const serverOrigin = from === 'environment' ? findOrigin('NATS_URL', 'server') : from
  const hasOwnServer = serverOrigin === 'flag' || serverOrigin === 'environment'
  // A command can have another working folder.
  const saved = context?.path ? {...context, path: resolve(context.path)} : context
  // A selected context is not named for another server, or clients would send its login there.
  const named = !saved || (saved.isOnlySelected && hasOwnServer) ? '' : toNameOrPath(saved)
  // In a shell, `--context NAME` leaves --server, as `use NAME` does.
  const isShellWithServer = shellFlags !== undefined && from === 'flag'

  const parent: Parent = {
    named,
    saved,
    // The variables of a responder lack secrets, so they must not overrule a context that is named.
    ownContextPath: named && !isShellWithServer && !saved?.hiddenLogin ? saved?.path : undefined,
    variables,
    flags: shellFlags,
    route: describeRoute(settings),
    isShellWithServer,
  }
  return {NATS_CONTEXT: named || undefined, [PARENT_VARIABLE]: JSON.stringify(parent)}
}

const toNameOrPath = ({name, path}: SavedContext): string =>
  dirname(path) === resolve(contextFolder()) ? name : path

function describeRoute(settings: Settings): Parent['route'] {
  return contextSettings.flatMap(({name: setting, key}) => {
    const {value} = (hasFact(setting, 'route') && settings[setting]) || {}
    if (!value || typeof value === 'number') return []
    const text = Array.isArray(value) ? value.map(requestUrl).join(',') : value
    return {setting, key, value: text, from: 'flag'}
  })
}
