// The output of a responder's program goes to every requester, and can show its environment. So
// `reply` and `service serve` are parents that put no secret into a variable. They also add no
// variable that other clients follow, such as NATS_URL: those are only in their record.

import {requestUrl, type Server} from '#core/wire/server.ts'
import {type Context, contextKeys, emptyContext} from '../context-store/context.ts'
import {EXEC_VARIABLE, readExecSession} from '../context-store/exec.ts'
import type {Parent, Variables} from '../inheritance.ts'
import type {Choice} from '../levels.ts'
import {PARENT_VARIABLE, parseParent} from '../parent.ts'
import {parseUnusedServers} from '../settings/servers.ts'
import type {Settings} from '../settings/settings.ts'
import {
  contextSettings,
  LOGIN_VARIABLES,
  SETTINGS,
  type SettingName,
  textSettings,
} from '../settings/table.ts'
import {exportSettings} from '../variables.ts'
import {listAddresses, listLoginSources, PROXIES, SECRET_SETTINGS, sendsLogin} from './login.ts'

/** The variables for the program. Those that the user has set are inherited, as by any program. */
export async function exportWithoutSecrets(given: Settings, choice: Choice): Promise<Variables> {
  const settings = preferRepeatedVariables(given, choice)
  // A context without a file carries the mark too.
  const saved = choice.context ?? {name: 'flags', path: '', context: emptyContext}
  const hiddenLogin = {
    addresses: sendsLogin(settings) ? listAddresses(settings.server.value) : [],
    isFromFlags: listLoginSources(settings).some(
      ({from, name}) => (choice.inherited[name] ?? from) === 'flag',
    ),
  }
  const context = {...saved, context: hideInContext(saved.context), hiddenLogin}
  const {[PARENT_VARIABLE]: record, ...variables} = await exportSettings(hideInSettings(settings), {
    ...choice,
    context,
  })

  const usedNames = (Object.keys(SETTINGS) as SettingName[]).map(
    (name) => settings[name]?.source.name,
  )
  const isUsedAsSetByUser = (name: string) =>
    usedNames.includes(name) && !(name in choice.inherited)
  const others = Object.entries(variables).filter(([name]) => !isUsedAsSetByUser(name))
  const {overruled = [], unset = []} = Object.groupBy(others, ([name]) =>
    process.env[name] ? 'overruled' : 'unset',
  )
  const parent: Parent = {...parseParent(record!), unsetVariables: Object.fromEntries(unset)}
  return {
    ...Object.fromEntries(overruled),
    ...hideLoginOfExec(),
    [PARENT_VARIABLE]: JSON.stringify(parent),
  }
}

/** A flag that repeats its variable, as our hints advise, counts as that variable. */
function preferRepeatedVariables(settings: Settings, {flags}: Choice): Settings {
  const repeated = contextSettings.flatMap(({name, env}) => {
    const given = (flags as Variables)[name]
    const repeats = env && given && [process.env[env], `env://${env}`].includes(given)
    if (!repeats || settings[name]?.source.from !== 'flag') return []
    return [[name, {...settings[name], source: {from: 'environment', name: env}}]]
  })
  return {...settings, ...Object.fromEntries(repeated)}
}

/** `server exec` sets these variables. Its ports stay, because its servers take no other login. */
function hideLoginOfExec(): Variables {
  const session = readExecSession()
  if (!session?.system) return {}
  const hidden = {...session, system: {...session.system, password: ''}}
  return {NATS_SYSTEM_URL: undefined, [EXEC_VARIABLE]: JSON.stringify(hidden)}
}

function hideInSettings(settings: Settings): Settings {
  const {server} = settings
  const hidden = {...settings, server: {...server, value: server.value.map(hideInServer)}}
  for (const name of LOGIN_VARIABLES) hidden[name] = undefined
  for (const name of PROXIES) {
    const proxy = settings[name]
    hidden[name] = proxy && {...proxy, value: hideInProxy(proxy.value)}
  }
  return hidden
}

/** Unknown fields are omitted too. */
function hideInContext(context: Context): Context {
  const hidden = Object.fromEntries(contextKeys.map((key) => [key, context[key]])) as Context
  hidden.url = parseUnusedServers(context.url).map(hideInServer).map(requestUrl).join()
  for (const name of SECRET_SETTINGS) hidden[textSettings[name].key] = ''
  return hidden
}

/** The query of a websocket URL can have a token. */
const hideInServer = ({user: _, password: __, ...server}: Server): Server => ({
  ...server,
  path: server.path.replace(/\?.*/s, ''),
})

const hideInProxy = (url: string): string => url.replace(/\/\/.*@/s, '//')
