import {CliError, ExitCode} from '../../lib/base/errors.ts'
import {NatsCommand} from '../../lib/command.ts'
import {ArchiveFile} from '../../lib/diagnosis/audit/archive-file.ts'
import {ALL_SOURCES, addMetadata, type Gathering, gather} from '../../lib/diagnosis/audit/gather.ts'
import {emptyIsNone, examples, Flags} from '../../lib/flags/flags.ts'
import {watchReplacement} from '../../lib/os/files.ts'
import {bytes, counted, fileTime} from '../../lib/output/human.ts'
import {Progress} from '../../lib/output/progress.ts'
import {UNNAMED} from '../../lib/system/answer.ts'
import {type ArchiveProblem, describeProblem} from '../../lib/system/archive-format.ts'
import {pick} from '../../lib/system/conform.ts'
import {selection} from '../../lib/system/flags.ts'
import {collectAnswers} from '../../lib/system/servers.ts'

/** How long finishing the archive may take after an interruption. */
const GRACE_MS = 10_000

const part = (summary: string) => Flags.boolean({allowNo: true, default: true, summary})

export default class AuditGather extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Collect diagnostics from all servers in an archive'
  static override description =
    `Requires the system account. \`nats audit analyze\` checks the archive. \`nats server doctor\`, \`list\`, \`report\` and others read it with --archive.

The archive contains no messages, but the names of accounts, clients, streams and subjects. --no-details leaves these out, so that you can share the archive; it still contains the names and addresses of servers.

If a server does not answer, the archive lists what is missing, and the exit code is 9. ^C stops the collection and keeps the answers so far.`
  static override aliases = ['audit:capture', 'audit:cap']
  static override examples = examples(
    '',
    '--output incident.zip --no-server-profiles',
    '--no-details --json',
  )
  static override flags = {
    output: Flags.string({
      ...emptyIsNone,
      char: 'o',
      helpValue: 'FILE',
      summary: 'File to write or replace (default: nats-audit-DATE-TIME.zip)',
    }),
    progress: part('Show progress on a terminal'),
    cluster: selection.cluster,
    'server-endpoints': part('Collect the state of servers'),
    'server-profiles': part(
      'Collect memory, goroutine and CPU profiles, which takes a second for each server',
    ),
    'account-endpoints': part('Collect the state of accounts'),
    streams: part('Collect the state and configuration of streams'),
    consumers: part('Collect the state and configuration of consumers'),
    details: part('Include the names of accounts, clients, streams and subjects'),
  }

  /** Also printed with exit code 9. */
  async run() {
    const {flags} = await this.parse(AuditGather)
    const {output = `nats-audit-${fileTime(new Date())}.zip`, cluster, progress: isShown} = flags
    const {answers, faults} = await collectAnswers(await this.servers(), {
      kind: 'STATSZ',
      select: {cluster},
    })
    const nc = await this.connect()
    const {timeout} = await this.settings()

    const {interrupt} = this
    this.grace = GRACE_MS
    const archive = new ArchiveFile(output)
    const problems: ArchiveProblem[] = faults.map(({server = UNNAMED, ...fault}) => ({
      server,
      ...fault,
      silent: true,
    }))

    const scope = pick(flags, ALL_SOURCES)
    const gathering: Gathering = {
      nc,
      archive,
      scope,
      timeout: timeout.value,
      problems,
      notes: new Set(),
    }

    const servers = answers.map(({server}) => server)
    this.notice(`Collecting diagnostics from ${counted(servers.length, 'server')}`)
    let progress: Progress | undefined
    await gather(gathering, servers, interrupt, (done, all) => {
      progress ??= isShown ? new Progress(all) : undefined
      progress?.update(done)
    }).finally(() => progress?.finish())
    await addMetadata(gathering, this.config.version)

    const reportReplaced = watchReplacement(output, this.warn)
    const size = await archive.finish()
    reportReplaced()

    this.log(`Archive created at: ${output} (${counted(size.files, 'file')}, ${bytes(size.bytes)})`)
    if (interrupt.aborted) throw interrupt.reason

    const result = {
      archive: output,
      ...size,
      servers: servers.length,
      complete: problems.length === 0,
      problems,
    }
    if (result.complete) return result

    const message = `the archive is incomplete: ${problems.map(describeProblem).join('; ')}`
    throw new CliError(message, {exitCode: ExitCode.Partial, result})
  }
}
