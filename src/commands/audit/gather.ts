import {CliError, ExitCode} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {emptyMeansNotGiven, examples, Flags, textFlag, withGroups} from '#core/flags/flags.ts'
import {namesOfGiven} from '#core/flags/usage.ts'
import {isStdout, refuseStdout} from '#core/os/files.ts'
import {watchReplacement, writePrivateReport} from '#core/os/output-file.ts'
import {bytes, counted, fileTime} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import {UNNAMED} from '#core/system-api/answer.ts'
import {type ArchiveFault, describeProblem} from '#core/system-api/archive-format.ts'
import {collectAnswers} from '#core/system-api/servers.ts'
import {ArchiveFile} from '#topics/diagnosis/audit/archive-file.ts'
import {addMetadata, type Gathering, gather} from '#topics/diagnosis/audit/gather.ts'
import {
  type GatherSettings,
  resolveGatherSettings,
  settingsFlags,
  toConfigFile,
} from '#topics/diagnosis/audit/gather-settings.ts'

/** How long finishing the archive may take after an interruption. */
const GRACE_MS = 10_000

const GROUPS = {
  'Choosing what to gather': [
    'cluster',
    'server-endpoints',
    'account-endpoints',
    'streams',
    'consumers',
    'details',
    'subsz-page-size',
  ],
  Profiles: ['server-profiles', 'profile', 'skip-profile', 'cpu-profile-duration'],
  Files: ['output', 'config', 'write-config'],
}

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
    '--profile heap --profile cpu --cpu-profile-duration 10s --write-config gather.json',
  )
  static override commonFlags = ['output', 'cluster', 'streams', 'consumers', 'config']
  static override flags = withGroups(GROUPS, {
    output: Flags.string({
      ...emptyMeansNotGiven,
      char: 'o',
      helpValue: 'FILE',
      summary: 'File to write or replace (default: nats-audit-DATE-TIME.zip)',
    }),
    progress: Flags.boolean({allowNo: true, default: true, summary: 'Show progress on a terminal'}),
    ...settingsFlags,
    'write-config': textFlag('FILE', 'Save the settings for --config, and do not connect'),
  })
  static override contradictions = [
    {
      profile: ['skip-profile', 'no-server-profiles'],
      'skip-profile': ['no-server-profiles'],
      'write-config': ['output'],
    },
  ]

  /** Also printed with exit code 9. With `--write-config`, the file and its content. */
  async run() {
    const {flags, raw} = await this.parse(AuditGather)
    const settings = resolveGatherSettings(flags, namesOfGiven(raw), this.reporter)
    if (flags['write-config'] !== undefined) return this.save(settings, flags['write-config'])

    const {output = `nats-audit-${fileTime(new Date())}.zip`, progress: showsProgress} = flags
    refuseStdout(output, 'an archive')
    // This request finds the servers to gather from.
    const {answers, faults} = await collectAnswers(await this.servers(), {
      kind: 'STATSZ',
      select: {cluster: settings.cluster},
    })
    const nc = await this.connect()
    const {timeout} = await this.settings()

    const {interrupt} = this
    this.interruption.grace = GRACE_MS
    const archive = new ArchiveFile(output)
    const problems: ArchiveFault[] = faults.map(({server = UNNAMED, ...fault}) => ({
      server,
      ...fault,
      silent: true,
    }))

    const gathering: Gathering = {
      nc,
      archive,
      settings,
      timeout: timeout.value,
      problems,
      notes: new Set(),
      reporter: this.reporter,
    }

    const servers = answers.map(({server}) => server)
    this.notice(`Collecting diagnostics from ${counted(servers.length, 'server')}`)
    let progress: Progress | undefined
    await gather(gathering, servers, interrupt, (done, total) => {
      progress ??= showsProgress ? new Progress(total) : undefined
      progress?.update(done)
    }).finally(() => progress?.finish())
    await addMetadata(gathering, this.config.version)

    const reportIfReplaced = watchReplacement(output, this.reporter)
    const size = await archive.finish()
    reportIfReplaced()

    const status = `Archive created at: ${output} (${counted(size.files, 'file')}, ${bytes(size.bytes)})`
    if (isStdout(output)) this.notice(status)
    else this.log(status)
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

  private save(settings: GatherSettings, file: string) {
    const content = toConfigFile(settings)
    writePrivateReport(file, `${toJson(content, 2)}\n`, this.reporter)
    this.notice(`Saved the settings in ${file}`)
    return {config: file, settings: content}
  }
}
