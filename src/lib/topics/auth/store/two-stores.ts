import {existsSync, realpathSync} from 'node:fs'
import {join} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {listStoreFolders} from '#core/connection/credential-stores/nsc-folders.ts'
import type {Reporter} from '#core/output/reporter.ts'

// There are two stores if nsc.json names one and the usual folder exists too.

/** Describes where the copies of an operator are, if there are two. */
export function describeCopies(operator: string): string | undefined {
  const [usual, other] = listStoreFolders()
    .map((store) => join(store, operator))
    .filter((folder) => existsSync(join(folder, `${operator}.jwt`)))
  if (!usual || !other || realpathSync(usual) === realpathSync(other)) return undefined
  return `operator ${operator} is in two stores: ${usual}, and ${other} (store_root in nsc.json)`
}

export function warnAboutCopies(operator: string, reporter: Reporter): void {
  const copies = describeCopies(operator)
  if (copies) reporter.warn(`${copies}; reading the first`)
}

/** A change of the wrong copy never reaches the servers, and its push undoes changes there. */
export function refuseCopies(operator: string): void {
  if (!describeCopies(operator)) return
  throw new CliError(`found several copies of operator ${operator}`, {
    exitCode: ExitCode.Conflict,
    hint: `move the copy that you no longer use out of its store: ${listStoreFolders().join(' or ')}`,
  })
}

/** New operators go to the usual folder, where nsc then does not look. */
export function warnAboutNewOperator(operator: string, reporter: Reporter): void {
  const [usual, other] = listStoreFolders()
  if (!usual || !other || (existsSync(other) && realpathSync(usual) === realpathSync(other))) return
  if (!existsSync(join(usual, operator))) return
  reporter.warn(
    `operator ${operator} was saved in ${usual}, but store_root in nsc.json is ${other}; move it there to use it with nsc`,
  )
}
