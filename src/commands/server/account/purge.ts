import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import {ALL_STREAMS} from '#core/jetstream/api/destructive/announcement.ts'
import {purgeAccount} from '#core/jetstream/api/destructive/requests.ts'
import {isName} from '#core/jetstream/api/name.ts'
import {describeDown} from '#core/jetstream/cluster/cluster-info.ts'
import {bytes, counted} from '#core/output/human.ts'
import {resolveAccountId} from '#core/system-api/account-id.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {readNamedDomain, selectDomain} from '#core/system-api/domain.ts'
import {findMetaGroup} from '#core/system-api/meta.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

const POLL_MS = 100

export default class ServerAccountPurge extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete all JetStream data of an account'
  static override examples = examples('OLD --force')
  static override args = {
    account: Args.string({required: true, description: 'Name or public key of the account'}),
  }
  static override flags = confirmationFlags

  /** `streams` is the number of deleted streams. `--dry-run` also prints their `messages`. */
  async run() {
    const {args, flags} = await this.parse(ServerAccountPurge)
    const {account} = args
    if (!isName(account)) throw new UsageError(`${quote(account)} is not a valid account name`)

    const domain = readNamedDomain(await this.settings())
    const allServers = await this.servers()
    const api = await this.jetstream()
    const servers = await selectDomain(allServers, api, domain)

    const id = await resolveAccountId(servers, account)
    const {streams, answerCount, downServers} = await readAccountStreams(servers, id)
    if (downServers.length > 0) {
      this.warn(
        `${describeDown(downServers)}: offline streams are deleted too, and their content is unknown`,
      )
    }
    const total = (field: keyof StreamSize) =>
      [...streams.values()].reduce<Integer>((sum, one) => plus(sum, one[field]), 0)
    const sizeText = `${counted(total('messages'), 'message')} (${bytes(total('bytes'))})`
    const deletionText = `all data of account ${account}: ${counted(streams.size, 'stream')}, ${sizeText}`
    if (flags['dry-run']) {
      // `initiated` is true as in a real run, although nothing is started.
      return this.changes.preview(`delete ${deletionText}`, {
        account,
        initiated: true,
        streams: streams.size,
        messages: total('messages'),
      })
    }

    const announcement = await this.changes.confirmLoss(
      {effect: `delete ${deletionText}`, streams: [ALL_STREAMS]},
      flags,
    )

    await purgeAccount(api, id, announcement)
    this.log(`Purge operation on account ${account} initiated`)
    const remaining = await pollUntilZero(api.timeout, async () => {
      return (await readAccountStreams(servers, id, answerCount)).streams.size
    })

    const result = {account, initiated: true, streams: streams.size - remaining}
    if (remaining > 0) {
      throw new CliError(
        `${counted(remaining, 'stream')} of account ${account} are not deleted yet`,
        {
          exitCode: ExitCode.Timeout,
          hint: 'the servers continue to delete them; raise --timeout to wait longer',
          result,
        },
      )
    }

    if (streams.size === 0) this.log('It had no streams')
    else this.log(`Deleted ${counted(streams.size, 'stream')} of account ${account}`)

    this.changes.logDeletionToStderr(`Deleted ${deletionText}`)
    return result
  }
}

/** Returns the last count, which is above 0 if the timeout (ms) has ended the polling. */
const pollUntilZero = (timeout: number, count: () => Promise<number>): Promise<number> =>
  poll(count, {timeout, interval: POLL_MS, until: (value) => value === 0})

type StreamSize = {messages: Integer; bytes: Integer}

const ACCOUNT = {stream_detail: [{name: '', state: {messages: 0, bytes: 0} as StreamSize}]}

/**
 * The size of each stream's largest replica, by the name of the stream. `downServers` are the
 * members of the meta group that did not respond.
 *
 * @param expect the number of running servers, if known
 * @throws CliError if there are several meta leaders
 */
async function readAccountStreams(servers: Servers, account: string, expect?: number) {
  const {answers} = await collectAnswers(servers, {
    kind: 'JSZ',
    options: {account, streams: true},
    expect,
  })
  const members = findMetaGroup(answers)?.replicas.map(({name}) => name) ?? []
  const downServers = members.filter((name) => !answers.some(({server}) => server.name === name))

  const streams = new Map<string, StreamSize>()
  for (const {data} of answers) {
    for (const {stream_detail} of fitToModel(data.account_details, [ACCOUNT])) {
      for (const {name, state} of stream_detail) {
        if (state.bytes >= (streams.get(name)?.bytes ?? 0)) streams.set(name, state)
      }
    }
  }

  return {streams, answerCount: answers.length, downServers}
}
