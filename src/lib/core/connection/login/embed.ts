// Passes secrets on to threads and programs that cannot read them again.
import {type Settings, textSettings} from '../settings/settings.ts'
import {LOCATIONS} from './location.ts'
import {
  hasOutput,
  isPipe,
  isReference,
  listPasswordManagerSettings,
  openSecret,
  openTextSecrets,
  readLocation,
  TEXTS,
} from './secrets.ts'

/** The settings for another program, which has no locations for user, password and token. */
export async function withSecrets(settings: Settings): Promise<Settings> {
  const readSettings = await openTextSecrets(await embedPipes(settings), {usesLast: true})
  return readSettings()
}

/** The settings for another thread, which can neither read a pipe again nor should ask the user. */
export async function withSharedSecrets(settings: Settings): Promise<Settings> {
  const known = listPasswordManagerSettings(settings).filter((name) => hasOutput(settings[name]!))
  return embedSecrets(await embedPipes(settings), known)
}

/** The variables of a program, with the content of the pipes that they name. */
export function embedPipesOfVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const changed = {...env}
  for (const name of [...TEXTS, ...LOCATIONS]) {
    const variable = textSettings[name].env
    const value = env[variable]
    if (namesPipe(name, value)) changed[variable] = toDataUrl(readLocation(value!, variable))
  }
  return changed
}

/** Whether the value of a setting is the location of a pipe. */
export function namesPipe(name: string, value = ''): boolean {
  const isIn = (names: readonly string[]) => names.includes(name)
  return (isIn(LOCATIONS) || (isIn(TEXTS) && isReference(value))) && isPipe(value)
}

function embedPipes(settings: Settings): Promise<Settings> {
  const names = [...TEXTS, ...LOCATIONS].filter((name) => namesPipe(name, settings[name]?.value))
  return embedSecrets(settings, names)
}

async function embedSecrets(
  settings: Settings,
  names: (typeof TEXTS | typeof LOCATIONS)[number][],
): Promise<Settings> {
  const changed = {...settings}
  for (const name of names) {
    const setting = settings[name]!
    const read = await openSecret(setting, name)
    changed[name] = {...setting, value: toDataUrl(read())}
  }
  return changed
}

export const toDataUrl = (text: string): string =>
  `data:;base64,${Buffer.from(text).toString('base64')}`
