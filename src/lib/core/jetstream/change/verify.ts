// Compares what the server has saved with what was sent. There are three findings:
// - unsaved: any changed field that does not have its new value, for whatever reason;
// - ignored: a value that the server has replaced with its own, which causes a warning;
// - dropped: a feature of newer servers that is missing altogether, which is an error.

import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {poll} from '#core/base/retry.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {seemsSingle} from '../api/clustered.ts'
import {listDroppedFeatures, type Requirement} from '../api/requirements.ts'
import {
  type Difference,
  type Fields,
  listDifferences,
  listRequiredFeatures,
} from '../config/fields.ts'
import {withoutServerMetadata} from '../config/metadata.ts'
import {formatSettingChange} from '../config/replaced.ts'

/** A configuration that was sent, and the one that the server has now. */
type Outcome = {
  /** Undefined for a new stream or consumer. */
  before?: Json
  sent: Json
  saved: Json
  fields: Fields
}

/** The changes that the server does not have. `old` is its value, and `new` is ours. */
function listUnsaved({before = {}, sent, saved, fields}: Outcome): Difference[] {
  const compareWithSent = (one: Json) =>
    listDifferences(withoutServerMetadata(one), withoutServerMetadata(sent), fields)
  const changedFields = compareWithSent(before).map(({field}) => field)
  return compareWithSent(saved).filter(({field}) => changedFields.includes(field))
}

/**
 * Reads a stream or consumer after a change. In a cluster, the server that answers may not have
 * applied the change yet, so this reads again until the timeout.
 *
 * @returns `unsaved` names the fields that do not have their new values
 */
export function readSaved<Info extends {config: Json}>(
  api: JetStreamApi,
  change: Omit<Outcome, 'saved'>,
  read: () => Promise<Info>,
): Promise<{info: Info; unsaved: string[]}> {
  const compare = async () => {
    const info = await read()
    return {info, unsaved: listUnsaved({...change, saved: info.config}).map(({field}) => field)}
  }
  return poll(compare, {
    timeout: seemsSingle(api) ? 0 : api.timeout,
    interval: 250,
    until: ({unsaved}) => unsaved.length === 0,
  })
}

/** The values that the server has replaced with its own. */
export function listIgnoredValues(outcome: Outcome): Difference[] {
  const {sent, saved} = outcome
  const found = listUnsaved(outcome)
    // Without a value, the choice is the server's.
    .filter(({field, new: value}) => value !== undefined || sent[field] === false)
    // Other subjects in a response are those of a simultaneous edit.
    .filter(({field}) => field !== 'subjects')
  // The comparison takes 0 as "not set", but a user who sends it wants no duplicate detection.
  const ignoresZeroWindow = sent.duplicate_window === 0 && saved.duplicate_window
  if (ignoresZeroWindow) {
    found.push({field: 'duplicate_window', old: saved.duplicate_window, new: 0})
  }
  return found
}

export function warnOfIgnoredValues(title: string, outcome: Outcome, reporter: Reporter): void {
  const {sent, saved, fields} = outcome
  for (const difference of listIgnoredValues(outcome)) {
    const {name, old = 'none', new: value} = formatSettingChange(difference, fields, saved, sent)
    reporter.warn(`${title}: the server ignores ${name} ${value}, and uses ${old}`)
  }
}

/**
 * The error if a server has dropped features, although its version should have them.
 *
 * @param result what has happened: `Stream ORDERS was edited, but`
 */
export function findDroppedFeaturesError(
  result: string,
  requiredFeatures: Requirement[],
  {saved, fields}: Outcome,
  exitCode: number = ExitCode.Partial,
): CliError | undefined {
  const dropped = listDroppedFeatures(requiredFeatures, listRequiredFeatures(saved, fields))
  if (dropped.length === 0) return undefined
  return new CliError(`${result} the server ignored ${dropped.join(', ')}`, {
    exitCode,
    hint: 'the server is too old for this setting: update the server, or omit the setting',
  })
}
