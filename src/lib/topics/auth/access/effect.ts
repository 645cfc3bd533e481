import type {Reporter} from '#core/output/reporter.ts'

/** One way in which a change of claims alters who may do what. */
export type Effect = {
  /**
   * - `named`: allows more, and an edit only does so if a flag says it, such as a higher limit.
   * - `implied`: allows more as a side effect, such as a denial that a new list leaves out.
   * - `dropped`: an entry left a list, and nothing more is allowed.
   */
  kind: 'named' | 'implied' | 'dropped'
  text: string
  /** For permissions: the public key of the user, role or account that has them. */
  permissionsOf?: string
}

export const namedEffect = (text: string): Effect => ({kind: 'named', text})
export const impliedEffect = (text: string): Effect => ({kind: 'implied', text})

/** One effect for all the entries that left a list, or none if there are no entries. */
export const droppedEffects = (list: string, entries: string[]): Effect[] =>
  entries.length > 0 ? [{kind: 'dropped', text: `removed from ${list}: ${entries.join(', ')}`}] : []

export const prefixWithOwner = (owner: string, effects: Effect[]): Effect[] =>
  effects.map((effect) => ({...effect, text: `${owner}: ${effect.text}`}))

/** The entries that are not among the others. */
export const without = (entries: string[] = [], others: string[] = []): string[] =>
  entries.filter((entry) => !others.includes(entry))

/**
 * Prints the effects of an edit that its command line does not state.
 *
 * @param cleared the public key of the user, role or account that got --clear-permissions
 */
export function announceEdit(reporter: Reporter, effects: Effect[], cleared?: string): void {
  for (const {kind, text, permissionsOf} of effects) {
    const isTyped = kind === 'named' || (cleared !== undefined && permissionsOf === cleared)
    if (isTyped) continue
    if (kind === 'implied') reporter.warn(text)
    else reporter.inform(text)
  }
}

/** The warnings for a JWT that replaces another as a whole, so that nobody typed its changes. */
export const describeGains = (effects: Effect[]): string[] =>
  effects.filter(({kind}) => kind !== 'dropped').map(({text}) => text)
