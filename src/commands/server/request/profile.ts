import {join} from 'node:path'
import {NS_PER_SECOND} from '#core/base/units.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, examples} from '#core/flags/flags.ts'
import {makeFolder, withFileName, writeWhole} from '#core/os/files.ts'
import {fileTime} from '#core/output/human.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {requireAllServers} from '#core/system-api/servers.ts'
import {serverRequestFlags, toServerSelection, warnOfPages} from '#topics/server/request.ts'

export default class ServerRequestProfile extends NatsCommand<Written> {
  readonly impact = 'reads'
  static override summary = 'Request a Go profile'
  static override description =
    'Writes a file for each server, for `go tool pprof`. A cpu profile takes one second. Archives contain goroutine profiles for --level 1 and 2, and the others without --level.'
  static override examples = examples('heap profiles', 'goroutine --level 1 --name n1')
  static override args = {
    profile: Args.string({
      required: true,
      options: ['allocs', 'heap', 'goroutine', 'mutex', 'threadcreate', 'block', 'cpu'],
      description: 'Kind of profile',
    }),
    dir: Args.string({default: '.', description: 'Output folder, created if missing'}),
  }
  static override flags = {
    ...serverRequestFlags,
    level: countFlag({
      helpValue: 'LEVEL',
      summary: 'Write text: 1 for a summary, 2 for the stacks of all goroutines',
    }),
  }
  static override contradictions = [{archive: ['limit', 'offset']}]

  /** One line per server. */
  async run() {
    const {args, flags} = await this.parse(ServerRequestProfile)
    warnOfPages(flags, this.reporter)
    const options = {
      name: args.profile,
      debug: flags.level,
      ...(args.profile === 'cpu' ? {duration: NS_PER_SECOND} : {}),
    }

    const servers = await this.servers(flags)
    const broken: AnswerFault[] = []
    const {faults} = await servers.ask(
      {kind: 'PROFILEZ', options, select: toServerSelection(flags)},
      (answer) => {
        const written = writeProfile(answer, args.profile, args.dir)
        if ('problem' in written) {
          broken.push(written)
          return
        }
        this.log(`Server "${written.server}" profile written: ${written.file}`)
        this.emit(written)
      },
    )
    requireAllServers(undefined, [...faults, ...broken])
  }
}

/**
 * Writes a profile to a new file, `heap-20261121-212030-n1`, or returns the problem of a response
 * without a profile.
 */
function writeProfile(
  {server, data}: ServerResponse,
  profile: string,
  folder: string,
): AnswerFault | Written {
  const {profile: encoded, error} = fitToModel(data, {profile: '', error: ''})
  if (error || !encoded) return {server: server.name, problem: error || 'its answer has no profile'}

  // Do not trust the name of a server: it may be `../../etc/x`.
  const file = join(
    folder,
    `${profile}-${fileTime(new Date())}-${server.name.replace(/[^\w.-]/g, '_')}`,
  )

  withFileName(file, () => {
    makeFolder(folder)
    writeWhole(file, Buffer.from(encoded, 'base64'), {flags: 'wx'})
  })

  return {server: server.name, profile, file}
}

type Written = {server: string; profile: string; file: string}
