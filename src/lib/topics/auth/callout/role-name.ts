import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {Permissions} from '../jwt/claims.ts'
import {isPlaceholder} from './request.ts'

/** Servers ignore the case of a function, and newer ones the space around it. */
const NAME_FUNCTION = /\{\{\s*name\(\)\s*\}\}/i
/** Separators, wildcards, and the braces of a function, which a server would replace in turn. */
const SPECIAL = /[.*>{}\s\p{Cc}]/u
/** A dot between two tokens. */
const INNER_DOT = /(?<=[^.])\.(?=[^.])/g

export type ClientName = {name: string; isNamedByProgram: boolean}

/**
 * Servers put a name into the subjects of a role as it is. With `user.{{name()}}.>`, the client `*`
 * would get the subjects of all users, and `kim.a` some of those of `kim`. A program knows its
 * users, so it may give names with dots, such as e-mail addresses.
 *
 * @throws CliError if the role uses the name, and that is not one literal token
 */
export function checkNameForRole(
  {name, isNamedByProgram}: ClientName,
  {pub, sub}: Permissions,
): void {
  const subjects = [pub?.allow, pub?.deny, sub?.allow, sub?.deny].flatMap((list) => list ?? [])
  if (!subjects.some((subject) => NAME_FUNCTION.test(subject))) return

  const refuse = (problem: string) =>
    new CliError(
      `the role uses {{name()}} in a subject, but ${problem}; add a "name" field to the output of --command`,
    )
  if (isPlaceholder(name)) throw refuse('the client has no name')

  const [special] = SPECIAL.exec(isNamedByProgram ? name.replace(INNER_DOT, '') : name) ?? []
  if (special) throw refuse(`the name contains ${quote(special)}`)
}
