// Passes secrets on to threads and programs that cannot read them again.
import type {Settings} from '../settings/settings.ts'
import {LOCATIONS} from './location.ts'
import {
  hasOutput,
  isPipe,
  listPasswordManagerSettings,
  openSecret,
  openTextSecrets,
  REFERENCE,
  TEXTS,
} from './secrets.ts'

/** The settings for another program, which has no locations for user, password and token. */
export async function withSecrets(settings: Settings): Promise<Settings> {
  const readSettings = await openTextSecrets(await embedPipes(settings))
  return readSettings()
}

/** The settings for another thread, which can neither read a pipe again nor should ask the user. */
export async function withSharedSecrets(settings: Settings): Promise<Settings> {
  const known = listPasswordManagerSettings(settings).filter((name) => hasOutput(settings[name]!))
  return embedSecrets(await embedPipes(settings), known)
}

function embedPipes(settings: Settings): Promise<Settings> {
  const references = TEXTS.filter((name) => REFERENCE.test(settings[name]?.value ?? ''))
  const names = [...references, ...LOCATIONS].filter((name) => isPipe(settings[name]?.value))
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
