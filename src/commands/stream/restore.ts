import {examples} from '#core/flags/flags.ts'
import {RestoreStreamCommand} from '#topics/backup/commands/restore-stream.ts'

export default class StreamRestore extends RestoreStreamCommand {
  static override summary = 'Restore a stream from a backup'
  static override description =
    'The same as `nats backup restore stream`. The stream must not exist yet. Messages keep their subjects, sequences and times, and consumers their positions.'
  static override examples = examples(
    'orders-backup',
    'orders-backup --cluster east --tag ssd --replicas 3',
  )
  static override commonFlags = ['name', 'subjects', 'replicas', 'consumers', 'dry-run']
  static override args = RestoreStreamCommand.args
}
