import {isObject, type Json} from '#core/base/json.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {withoutPastPause} from '#core/jetstream/config/consumer-fields.ts'
import {isZero, listDifferences, sameValue, unsetValue} from '#core/jetstream/config/fields.ts'
import {APPLY_SET_KEY, ownMetadata} from '#core/jetstream/config/metadata.ts'
import {withoutUnknownSettings} from '#core/jetstream/config/newer.ts'
import {emptyValue} from '#core/jetstream/config/yaml.ts'
import {configure} from '../config/configure.ts'
import {type Asset, formatAssetTitle, getAssetFields, newConfig} from '../config/defaults.ts'
import {PREVENT_DELETE} from '../plan/protection.ts'
import type {StoredAsset} from './stored.ts'

type Options = {
  /** The configuration of the stream of a consumer. */
  stream?: StreamConfig
  /** Fields that readers of the format add if they are missing. */
  implied?: Json
  /** The configuration of a new stream or consumer, without `implied`. */
  fresh?: Json
}

/**
 * The fields that differ from those of a new stream or consumer, without its name: `configure`
 * creates the same configuration from them and from `implied`.
 */
export function essential(asset: Asset, config: Json, options: Options = {}): Json {
  const {stream, implied = {}, fresh = newConfig(asset, config)} = options
  const fields = getAssetFields(asset)
  const {[APPLY_SET_KEY]: _, [PREVENT_DELETE]: __, ...metadata} = ownMetadata(config)

  const whole: Json = {...withoutPastPause(config), metadata}
  const defaults: Json = {...fresh, ...implied}
  const isUsual = (name: string) => {
    const usual = defaults[name] ?? (fields[name] && unsetValue(fields[name], config))
    return sameValue(
      isZero(whole[name]) ? undefined : whole[name],
      isZero(usual) ? undefined : usual,
    )
  }

  const present = (name: string) =>
    whole[name] ?? (fields[name] ? emptyValue(fields[name].kind) : null)
  const needed = Object.keys({...defaults, ...whole}).filter((name) => !isUsual(name))
  const given = Object.fromEntries(needed.map((name) => [name, present(name)]))

  // The defaults of some fields depend on others.
  for (const {field} of listDifferences(
    configure(asset, undefined, {...implied, ...given}, stream),
    whole,
    fields,
  )) {
    const [name] = field.split('.', 1) as [string]
    given[name] = present(name)
  }

  // The server copies the value from allow_direct of the origin, unless the origin is in another
  // account or domain.
  if (isObject(config.mirror) && !config.mirror.external) delete given.mirror_direct
  const order = Object.keys(fields)
  return Object.fromEntries(
    Object.entries(withoutUnknownSettings(given, fields))
      .filter(([name]) => name !== 'name' && name !== 'durable_name')
      .sort(([a], [b]) => order.indexOf(a) - order.indexOf(b)),
  )
}

/** Warnings about the settings of a newer server, which `essential` leaves out. */
export function describeUnknown({config, consumers}: StoredAsset): string[] {
  const describe = (asset: Asset, whole: Json) => {
    const known = withoutUnknownSettings(whole, getAssetFields(asset))
    const names = listDifferences(whole, known)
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
