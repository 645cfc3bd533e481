import type {Json} from '#core/base/json.ts'
import type {ReplacedSetting} from '#core/output/layout/replaced.ts'
import {type Difference, type Fields, findFieldKind, renderValue, unsetValue} from './fields.ts'

/** A difference with readable values. A field that is not set has the value that servers use. */
export function formatSettingChange(
  {field: name, old, new: fresh}: Difference,
  fields: Fields,
  before: Json,
  after: Json,
): ReplacedSetting {
  const field = fields[name]
  const kind = findFieldKind(name.split('.'), fields)
  const show = (given: unknown, config: Json) => {
    const value = given ?? (kind === 'flag' ? false : field && unsetValue(field, config))
    return value === undefined ? undefined : renderValue(kind, value)
  }
  return {name, old: show(old, before), new: show(fresh, after)}
}
