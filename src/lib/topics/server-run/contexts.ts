import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Context, emptyContext} from '#core/connection/context-store/context.ts'
import {contextExists, readContext} from '#core/connection/context-store/store.ts'
import {
  currentSelection,
  removeTemporaryContexts,
  selectContext,
  updateContext,
} from '#core/connection/context-store/write.ts'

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
 * Checks whether `TemporaryContexts` can save its contexts.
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

/** The contexts of --context, which exist until the servers stop. */
export class TemporaryContexts {
  /** The contexts that are saved so far, also if `save` has failed. */
  names: SavedContexts | undefined
  private readonly earlierSelection = currentSelection()

  /** Saves and selects a context, and saves another for the system account if it has a password. */
  async save(context: string, url: string, password?: string): Promise<void> {
    await saveContext(context, SERVER, {url})
    this.names = {context}
    await selectContext(context)
    if (password === undefined) return

    const systemContext = `${context}-sys`
    await saveContext(systemContext, SYSTEM_ACCOUNT, {url, user: 'sys', password})
    this.names = {context, system_context: systemContext}
  }

  /** Removes the saved contexts, and restores the earlier selection if one of them is selected. */
  async remove(): Promise<void> {
    if (this.names) await removeTemporaryContexts(Object.values(this.names), this.earlierSelection)
  }
}

const saveContext = (name: string, description: string, settings: object) =>
  updateContext(name, (saved) => {
    checkOwn(name, description, saved)
    return {...(saved ?? {...emptyContext, description}), ...settings}
  })
