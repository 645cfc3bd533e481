// `export` writes only the essential fields, from which `apply` creates the same configuration.
// They are the fields that differ from the defaults, and those for which `configure` would
// otherwise derive another value.

import {isObject, type Json} from '#core/base/json.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {withoutPastPause} from '#core/jetstream/config/consumer-fields.ts'
import {isZero, listDifferences, sameValue, unsetValue} from '#core/jetstream/config/fields.ts'
import {withoutUnknownSettings} from '#core/jetstream/config/newer.ts'
import {emptyValue} from '#core/jetstream/config/yaml.ts'
import {configure} from '../config/configure.ts'
import {type Asset, formatAssetTitle, getAssetFields, newConfig} from '../config/defaults.ts'
import {withoutMarks} from '../plan/protection.ts'
import type {StoredAsset} from './stored.ts'

type Options = {
  /** The configuration of the stream of a consumer. */
  stream?: StreamConfig
  /** The values that the file format gives to missing fields. They override `programDefaults`. */
  formatDefaults?: Json
  /** The configuration that the program which reads the file creates if no field is given. */
  programDefaults?: Json
}

/** The essential fields of a stream or consumer, without its name. */
export function findEssentialFields(asset: Asset, config: Json, options: Options = {}): Json {
  const {stream, formatDefaults = {}, programDefaults = newConfig(asset, config)} = options
  const fields = getAssetFields(asset)
  const actual = withoutMarks(withoutPastPause(config))
  const defaults: Json = {...programDefaults, ...formatDefaults}
  const hasDefaultValue = (name: string) => {
    const defaultValue = defaults[name] ?? (fields[name] && unsetValue(fields[name], config))
    return sameValue(
      isZero(actual[name]) ? undefined : actual[name],
      isZero(defaultValue) ? undefined : defaultValue,
    )
  }

  // A field that the configuration lacks is written as empty, so that it overrides its default.
  const valueToWrite = (name: string) =>
    actual[name] ?? (fields[name] ? emptyValue(fields[name].kind) : null)
  const differingNames = Object.keys({...defaults, ...actual}).filter(
    (name) => !hasDefaultValue(name),
  )
  const essential = Object.fromEntries(differingNames.map((name) => [name, valueToWrite(name)]))

  // The defaults of some fields depend on others, so add what `configure` does not reproduce.
  const reproduced = configure(asset, undefined, {...formatDefaults, ...essential}, stream)
  for (const {field} of listDifferences(reproduced, actual, fields)) {
    const [name] = field.split('.', 1) as [string]
    essential[name] = valueToWrite(name)
  }

  // The server copies the value from allow_direct of the origin, unless the origin is in another
  // account or domain.
  if (isObject(config.mirror) && !config.mirror.external) delete essential.mirror_direct
  const order = Object.keys(fields)
  return Object.fromEntries(
    Object.entries(withoutUnknownSettings(essential, fields))
      .filter(([name]) => name !== 'name' && name !== 'durable_name')
      .sort(([a], [b]) => order.indexOf(a) - order.indexOf(b)),
  )
}

/** Warnings about the settings of a newer server, which `findEssentialFields` leaves out. */
export function describeUnknown({config, consumers}: StoredAsset): string[] {
  const describe = (asset: Asset, actual: Json) => {
    const known = withoutUnknownSettings(actual, getAssetFields(asset))
    const names = listDifferences(actual, known)
      .map(({field}) => field)
      .join(', ')
    if (!names) return []
    return [
      `${formatAssetTitle(asset)}: this version of nats cannot export unknown settings in: ${names}; update nats to export them`,
    ]
  }
  return [
    ...describe({stream: config.name}, config),
    ...consumers.flatMap((one) => describe({stream: config.name, consumer: one.name}, one.config)),
  ]
}
