import {examples} from '#core/flags/flags.ts'
import {RestoreStreamCommand} from '#topics/backup/commands/restore-stream.ts'

export default class BackupRestoreStream extends RestoreStreamCommand {
  static override summary = 'Restore a stream from a backup'
  static override description =
    `The stream must not exist yet. Messages keep their subjects, sequences and times, and consumers their positions. The archive is validated before anything is sent.

--name restores under another name, and needs a backup from nats-server 2.15. Two streams cannot store the same subjects: add --subjects if the original still exists.

If a restore cannot be completed (a lost connection, an interrupt), the partial stream is deleted. When that is not possible, the exit code is 9.`
  static override examples = examples(
    'orders-backup',
    'orders-backup --name ORDERS_COPY --subjects "copy.>"',
    'orders-backup --cluster east --tag ssd --replicas 3',
  )
  static override commonFlags = ['name', 'subjects', 'replicas', 'consumers', 'dry-run']
  static override args = RestoreStreamCommand.args
}
