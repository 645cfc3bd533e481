// Since 2.15, each message that a stream copies from a source names the identity of that origin, which
// is a hash of its time of creation. A restored origin has a new one. The server takes it for another
// stream and copies it again, from the `opt_start_seq` of the source or else from its first message
// (`trySetupSourceConsumer` in stream.go).
import {type Integer, least, parseInteger, plus} from '../../../core/base/integers.ts'
import type {StreamConfig, StreamInfo, StreamSource} from '../../../core/jetstream/api/streams.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import type {BackupDescription} from '../folder.ts'

/** `Nats-Stream-Source: STREAM SEQUENCE FILTERS DESTINATIONS SUBJECT IDENTITY` */
const SOURCE_HEADER = /\r\nNats-Stream-Source: ([^ ]+) (\d+) ([^ ]+) [^ ]+ [^ \r]+ [^ \r]+\r\n/

/** The last message that was copied from a source. `time` is in milliseconds. */
type Copy = {sequence: Integer; time: number}

/** Finds out from the messages of a backup how far each source was copied. */
export class SourcePositions {
  private readonly copies = new Map<string, Copy>()
  /**
   * Whether a server before 2.15 has copied some of the messages. These lack the identity of the
   * origin, so the server continues after them without our help.
   */
  hasOld = false

  add({headers, time}: ArchivedMessage): void {
    const [, name, sequence, filters] = SOURCE_HEADER.exec(headers.toString()) ?? []
    if (sequence === undefined) {
      this.hasOld ||= headers.includes('Nats-Stream-Source')
      return
    }
    const copy = {sequence: parseInteger(sequence)!, time: Number(time / 1_000_000n)}
    this.copies.set(`${name} ${filters}`, copy)
  }

  find({name, filter_subject, subject_transforms}: StreamSource) {
    const filters = subject_transforms?.length
      ? subject_transforms.map(({src}) => src || '>').join('\f')
      : filter_subject || '>'
    return this.copies.get(`${name} ${filters}`)
  }
}

type Origins = {
  /** The backups that are restored by the same command. */
  together: BackupDescription[]
  /** The streams of the account; undefined if they cannot be listed. */
  streams: StreamInfo[] | undefined
}

/** Lets the sources of a restored stream continue where they were, if their origins are restored too. */
export function continueSources(
  {config, state}: BackupDescription,
  positions: SourcePositions,
  {together, streams}: Origins,
): {config: StreamConfig; notes: string[]; warnings: string[]} {
  const notes: string[] = []
  const warnings: string[] = []
  const continueSource = (source: StreamSource): StreamSource => {
    const {name} = source
    if (source.external || source.consumer) return source

    const existing = streams?.find((info) => info.config.name === name)
    const origin = existing ?? together.find((backup) => backup.config.name === name)
    // A work queue has deleted what was copied.
    if (origin?.config.retention === 'workqueue') return source

    const copy = positions.find(source)
    if (!copy) {
      if (state.messages < state.last_seq && origin?.state.messages !== 0 && !positions.hasOld) {
        warnings.push(
          `the backup does not show how far its source ${name} was copied, so the server starts again, and consumed or deleted messages come back; to prevent that, set opt_start_seq of the source in a copy of backup.json, and restore the stream with --config`,
        )
      }
      return source
    }

    if (!origin) {
      warnings.push(
        `if its source ${name} is restored ${streams ? 'later' : 'too'}, the server copies its messages a second time; restore ${name} first${streams ? '' : ', with the permission to list streams'}`,
      )
      return source
    }
    if (existing && !isRestored(existing, copy)) return source

    // The origin may have been saved a moment before it got the last of the copied messages.
    const start = plus(least(copy.sequence, origin.state.last_seq), 1)
    notes.push(
      `Stream ${config.name}: its source ${name} gets the start sequence ${start} (opt_start_seq), so that the server copies no message twice. Remove it when a new message has been copied: it would also apply if ${name} is created again`,
    )
    return {...source, opt_start_seq: start, opt_start_time: undefined}
  }

  const sources = config.sources?.map(continueSource)
  return {config: notes.length > 0 ? {...config, sources} : config, notes, warnings}
}

/** Whether a stream was created after a message was copied, and yet has older messages. */
const isRestored = ({created = '', state}: StreamInfo, {time}: Copy): boolean =>
  Date.parse(created) > time && Date.parse(state.first_ts ?? '') <= time
