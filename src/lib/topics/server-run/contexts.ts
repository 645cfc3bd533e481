import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Context, emptyContext} from '#core/connection/context-store/context.ts'
import {contextExists, readContext} from '#core/connection/context-store/store.ts'
import {selectContext, updateContext} from '#core/connection/context-store/write.ts'

/** Descriptions of saved contexts. Others are not overwritten. */
const SERVER = 'Server of nats server run'
const SYSTEM_ACCOUNT = 'System account of nats server run'

export type SavedContexts = {context: string; system_context?: string}

/** @throws CliError (8) for a context that this command did not create */
function checkOwn(name: string, description: string, saved: Context | undefined): void {
  if (saved && saved.description !== description) {
    throw new CliError(`context "${name}" exists, and was not created by nats server run`, {
      exitCode: ExitCode.Conflict,
      hint: 'choose another name, or remove the context',
    })
  }
}

/**
 * Checks whether `saveContexts` can save its contexts.
 *
 * @throws UsageError for an invalid name; as checkOwn
 */
export function checkContexts(context: string, hasSystemAccount: boolean): void {
  const check = (name: string, description: string) => {
    if (contextExists(name)) checkOwn(name, description, readContext(name))
  }
  check(context, SERVER)
  if (hasSystemAccount) check(`${context}-sys`, SYSTEM_ACCOUNT)
}

/**
 * Saves and selects a context, and saves another for the system account if it has a password.
 *
 * @returns their names
 */
export async function saveContexts(
  context: string,
  url: string,
  password?: string,
): Promise<SavedContexts> {
  const save = (name: string, description: string, settings: object) =>
    updateContext(name, (saved) => {
      checkOwn(name, description, saved)
      return {...(saved ?? {...emptyContext, description}), ...settings}
    })
  await save(context, SERVER, {url})
  await selectContext(context)
  if (password === undefined) return {context}

  const systemContext = `${context}-sys`
  await save(systemContext, SYSTEM_ACCOUNT, {url, user: 'sys', password})
  return {context, system_context: systemContext}
}
