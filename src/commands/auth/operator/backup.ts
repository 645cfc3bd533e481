import {NatsCommand} from '#core/command.ts'
import {Args, forceOverrideFlag, textFlag} from '#core/flags/flags.ts'
import {isStdout, readWhole, statIfExists} from '#core/os/files.ts'
import {createBackup, isEncrypted, MAX_BACKUP_SIZE, readBackup} from '#topics/auth/change/backup.ts'
import {readKey, writeNew} from '#topics/auth/files.ts'
import {readJwt} from '#topics/auth/jwt/jwt.ts'
import {chooseOperator} from '#topics/auth/store/select.ts'
import type {Operator} from '#topics/auth/store/store.ts'

export default class AuthOperatorBackup extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Back up an operator with its accounts, users and keys'
  static override description =
    'The private file contains all seeds. --key encrypts it for the owner of that curve key. An encrypted backup or one of the same operator is replaced, any other file only with --force.'
  static override examples = [
    'nats auth nkey gen curve --output backup.xk && nats auth operator backup ACME acme.backup --key backup.xk',
  ]
  static override args = {
    name: Args.string({required: true, description: 'Operator to back up'}),
    output: Args.string({required: true, description: 'File to write'}),
  }
  static override flags = {
    key: textFlag('FILE', 'Encrypt it for this curve key'),
    force: forceOverrideFlag('Replace any existing file'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthOperatorBackup)
    this.checkOutputFile(args.output)
    const operator = await chooseOperator(this.reporter, args.name)
    const key = flags.key === undefined ? undefined : await readKey(flags.key)

    const canReplace = flags.force || isReplaceable(args.output, operator)
    writeNew(args.output, createBackup(operator, key), canReplace)

    const report = (text: string) => (isStdout(args.output) ? this.notice(text) : this.log(text))
    report(`Wrote backup for ${operator.name} to ${args.output}`)
    if (!key) {
      report(
        "\nWARNING: The output file is unencrypted and contains secrets,\nconsider encrypting it with --key, or 'nats auth nkey seal'",
      )
    }
    return {name: operator.name, file: args.output, encrypted: key !== undefined}
  }
}

/**
 * Whether a file is an earlier backup, because scripts write to the same file each time. An
 * encrypted one counts as a backup of this operator: it may be for an older key.
 */
function isReplaceable(file: string, {claims}: Operator): boolean {
  if (!statIfExists(file)?.isFile()) return true
  try {
    const bytes = readWhole(file, MAX_BACKUP_SIZE)
    // mktemp creates an empty file.
    if (bytes.length === 0 || isEncrypted(bytes, file)) return true
    return readJwt(readBackup(bytes, file).jwt, file).claims.sub === claims.sub
  } catch {
    return false
  }
}
