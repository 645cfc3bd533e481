// Changes saved contexts. Most commands only read them, and need not load this.

import {rmSync} from 'node:fs'
import {join} from 'node:path'
import {CliError, describeError} from '#core/base/errors.ts'
import {makeFolder, readTextIfExists, replaceFile} from '#core/os/files.ts'
import {withLock} from '#core/os/lock.ts'
import {configFolder} from '#core/os/platform.ts'
import {type Context, contextToText} from './context.ts'
import {recordSelection} from './exec.ts'
import {
  contextExists,
  contextFolder,
  contextPath,
  findSavedSpelling,
  notFound,
  previousContextName,
  previousFile,
  readContext,
  readIfSaved,
  refuseOtherSpelling,
  selectedContextName,
  selectedFile,
} from './store.ts'

/**
 * Changes or creates a context while no other process does. `change` gets undefined for a new
 * context.
 */
export async function updateContext(name: string, change: (saved: Context | undefined) => Context) {
  const path = contextPath(name)
  return changing(`save context "${name}"`, () => {
    refuseOtherSpelling(name)
    const saved = readIfSaved(name)
    const context = change(saved)
    const text = contextToText(context)
    if (saved && text === readTextIfExists(path)) return {context, changed: false}
    makeFolder(contextFolder(), 0o700)
    replaceFile(path, text)
    return {context, changed: true}
  })
}

/** Removes a context, even an unreadable one, and its selection. */
export async function removeContext(name: string): Promise<{unselected: boolean}> {
  if (!contextExists(name) || findSavedSpelling(name) !== name) throw notFound(name)

  const path = contextPath(name)
  return changing(`remove context "${name}"`, () => {
    const unselected = findSavedSpelling(selectedContextName() ?? '') === name
    rmSync(path, {force: true})
    if (unselected) rmSync(selectedFile())
    return {unselected}
  })
}

export async function selectContext(given: string): Promise<Context> {
  const context = readContext(given)
  const name = findSavedSpelling(given)
  recordSelection(name)
  if (selectedContextName() === name) return context

  await changing(`select context "${name}"`, () => {
    const before = selectedContextName()
    if (before !== undefined && before !== name) replaceFile(previousFile(), before)
    replaceFile(selectedFile(), name)
  })
  return context
}

export type ContextSelection = {selected?: string; previous?: string}

export const currentSelection = (): ContextSelection => ({
  selected: selectedContextName(),
  previous: previousContextName(),
})

/** Removes contexts, and restores an earlier selection if one of them is selected. */
export async function removeTemporaryContexts(
  names: string[],
  {selected, previous}: ContextSelection,
): Promise<void> {
  await changing('remove temporary contexts', () => {
    const isSelected = names.includes(selectedContextName() ?? '')
    for (const name of names) rmSync(contextPath(name), {force: true})
    if (!isSelected) return

    const restore = (file: string, name?: string) =>
      name !== undefined && contextExists(name)
        ? replaceFile(file, name)
        : rmSync(file, {force: true})
    restore(selectedFile(), selected)
    restore(previousFile(), previous)
  })
}

/**
 * Clears the selection.
 *
 * @returns the name of the context that was selected
 */
export async function unselectContext(): Promise<string | undefined> {
  if (selectedContextName() === undefined) return undefined
  return changing('unselect the context', () => {
    const name = selectedContextName()
    if (name === undefined) return undefined
    replaceFile(previousFile(), name)
    rmSync(selectedFile())
    return name
  })
}

/**
 * Changes contexts while no other process does.
 *
 * @param action for errors
 */
async function changing<T>(action: string, work: () => T): Promise<T> {
  try {
    return await withLock(join(configFolder(), 'context.lock'), work)
  } catch (cause) {
    if (!('code' in (cause as Error))) throw cause
    throw new CliError(`cannot ${action}: ${describeError(cause).message}`, {
      cause,
      hint: `contexts are kept in ${contextFolder()}; set XDG_CONFIG_HOME to a writable folder`,
    })
  }
}
