import {MASK} from '#core/base/secrets.ts'
import {type Context, contextKeys} from '#core/connection/context-store/context.ts'
import {LOGIN_SETTINGS, SETTINGS} from '#core/connection/settings/table.ts'
import type {ReplacedSetting} from '#core/output/layout/replaced.ts'
import {maskedValue} from './masked.ts'

/**
 * The settings that variables or a new login replace.
 *
 * @param named the settings of the flags
 */
export function listReplaced(
  before: Context,
  after: Context,
  named: Partial<Context>,
): ReplacedSetting[] {
  // An empty URL stands for the default server.
  const saved = contextKeys.filter((key) => before[key] || key === 'url')
  return saved
    .filter((key) => !(key in named) && before[key] !== after[key])
    .map((key) => ({name: key, old: show(before, key), new: show(after, key)}))
}

const SERVER_AND_LOGIN = (['server', ...LOGIN_SETTINGS] as const).map((name) => SETTINGS[name].key)

/** The keys of the server and the login that get another value, or that overrule a login in the URL. */
export const listReplacedServerAndLogin = (before: Context, after: Context): string[] =>
  SERVER_AND_LOGIN.filter(
    (key) => (before[key] || before.url.includes('@')) && before[key] !== after[key],
  )

function show(context: Context, key: keyof Context): string {
  const isToken = key === 'user' && context.user && !context.password
  return isToken ? MASK : String(maskedValue(key, context[key]))
}
