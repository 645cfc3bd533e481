// Servers insert names and tags into the subjects of a role as they are. So with `{{name()}}.>`, the
// user `*` gets the subjects of all users of the role, and `kim` gets those of `kim.a`.
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {hasWildcard, overlap} from '#core/message/subject.ts'
import type {Role} from '../jwt/claims.ts'

/** The claims of a user or an account. */
type Named = {name?: string; nats: {tags?: string[]}}

/** A role, and some or all of its users. */
export type Members = {role: Role; account: Named; users: Named[]}

/** Servers ignore the case of a function, and newer ones the space around it. */
const FUNCTION = /\{\{\s*(account-)?(?:name\(\)|tag\(([^()]+)\))\s*\}\}/gi
const NAME_FUNCTION = /\{\{\s*name\(\)\s*\}\}/gi
const INSERTS_WILDCARD = 'inserts the wildcard'

/** Describes each name and tag with which a user gets the subjects of another one. */
export function findSharedSubjects({role, account, users}: Members): string[] {
  const {pub, sub} = role.template
  const lists = [pub?.allow ?? [], sub?.allow ?? []]
  const problems = [
    ...users.flatMap((user) => findWildcards(lists.flat(), user, account)),
    ...findOverlaps(lists, new Set(users.map(({name = ''}) => name))),
  ]
  return [...new Set(problems)].map((problem) => `the role ${role.role} ${problem}`)
}

function findWildcards(subjects: string[], user: Named, account: Named): string[] {
  return [...subjects.join(' ').matchAll(FUNCTION)].flatMap(([, isOfAccount, tagName]) => {
    const {name = '', nats} = isOfAccount ? account : user
    const owner = `${isOfAccount ? 'account' : 'user'} ${quote(name)}`
    const describe = (what: string) =>
      `${INSERTS_WILDCARD} in ${what} of ${owner} into its subjects`
    if (tagName === undefined) return hasWildcard(name) ? [describe('the name')] : []

    const prefix = `${tagName.toLowerCase()}:`
    return (nats.tags ?? [])
      .filter((tag) => tag.startsWith(prefix) && hasWildcard(tag.slice(prefix.length)))
      .map((tag) => describe(`the tag ${quote(tag)}`))
  })
}

/** `kim` and `kim.a` for `kim.a.b`. */
const listPrefixes = (name: string): string[] =>
  [...name.matchAll(/\./g)].map(({index}) => name.slice(0, index))

/** Whether one name continues the other after a dot. Only such names can overlap. */
export const areRelated = (one: string, other: string): boolean =>
  one.startsWith(`${other}.`) || other.startsWith(`${one}.`)

function findOverlaps(lists: string[][], names: Set<string>): string[] {
  // A queue group follows its subject after a space.
  const insert = (subject: string, name: string) =>
    subject
      .replace(NAME_FUNCTION, () => name)
      .replace(/\{\{.*?\}\}/g, 'x')
      .split(' ')[0]!
  // Subjects that all users share, such as `chat.*.{{name()}}` and `chat.{{name()}}.*`, also overlap
  // without the dots.
  const overlapByDots = (short: string, long: string) => (list: string[]) =>
    list.some((one) =>
      list.some(
        (other) =>
          overlap(insert(one, short), insert(other, long)) &&
          !overlap(
            insert(one, short.replaceAll('.', '_')),
            insert(other, long.replaceAll('.', '_')),
          ),
      ),
    )

  return [...names].flatMap((long) =>
    listPrefixes(long)
      .filter((short) => names.has(short) && lists.some(overlapByDots(short, long)))
      .map((short) => `gives user ${quote(short)} subjects of user ${quote(long)}`),
  )
}

/**
 * What was shared before a change stays, so that its users can still be managed.
 *
 * @throws UsageError if a user would get the subjects of another one
 */
export function refuseSharedSubjects(after: Members, before: Members | undefined): void {
  const known = new Set(before && findSharedSubjects(before))
  const added = findSharedSubjects(after).find((problem) => !known.has(problem))
  if (added === undefined) return
  const remedy = added.includes(INSERTS_WILDCARD)
    ? 'leave out * and >'
    : 'choose a name that does not continue another one after a dot'
  throw new UsageError(added, `${remedy}, or use another role`)
}
