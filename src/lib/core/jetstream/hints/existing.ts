import {quoteForShell} from '../../base/text.ts'
import {describeSetting} from '../../output/layout/replaced.ts'
import {streamInfo} from '../api/streams.ts'
import {differences} from '../config/fields.ts'
import {withoutServerMetadata} from '../config/metadata.ts'
import {toReplacedSetting} from '../config/replaced.ts'
import {deriveStream, STREAM_FIELDS} from '../config/stream-fields.ts'
import {type Failure, inTime} from './failure.ts'
import {readStreamConfig} from './size.ts'

/** Names the settings in which a new stream differs from the one that has its name. */
export async function explainExisting(failure: Failure): Promise<string | undefined> {
  const config = failure.action === 'create' && readStreamConfig(failure)
  if (!config) return undefined
  const info = await inTime(streamInfo(failure.api, failure.stream))
  if (!info) return undefined

  const existing = withoutServerMetadata(info.config)
  const wanted = deriveStream(withoutServerMetadata(config), existing)
  const found = differences(existing, wanted, STREAM_FIELDS)
  // A window that was not requested follows from other settings.
  const requested = found.filter(({field}) => field !== 'duplicate_window' || field in config)
  const lines = (requested.length > 0 ? requested : found).map((difference) =>
    describeSetting(toReplacedSetting(difference, STREAM_FIELDS, existing, wanted)),
  )
  if (lines.length === 0) return undefined

  const edit = `nats stream edit ${quoteForShell(failure.stream)}`
  return `existing and requested settings differ (${lines.join('; ')}); change them with \`${edit}\``
}
