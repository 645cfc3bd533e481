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
    const system = await this.servers()
    const api = await this.jetstream()
    const servers = await selectDomain(system, api, domain)

    const id = await resolveAccountId(servers, account)
    const {streams, answered, down} = await streamsOfAccount(servers, id)
    if (down.length > 0) {
      this.warn(
        `${describeDown(down)}: offline streams are deleted too, and their content is unknown`,
      )
    }
    const total = (field: keyof Content) =>
      [...streams.values()].reduce<Integer>((sum, one) => plus(sum, one[field]), 0)
    const content = `${counted(total('messages'), 'message')} (${bytes(total('bytes'))})`
    const data = `all data of account ${account}: ${counted(streams.size, 'stream')}, ${content}`
    if (flags['dry-run']) {
      return this.changes.preview(`delete ${data}`, {
        account,
        initiated: true,
        streams: streams.size,
        messages: total('messages'),
      })
    }

    const announcement = await this.changes.confirmLoss(
      {effect: `delete ${data}`, streams: [ALL_STREAMS]},
      flags,
    )

    await purgeAccount(api, id, announcement)
    this.log(`Purge operation on account ${account} initiated`)
    const left = await leftAfter(api.timeout, async () => {
      return (await streamsOfAccount(servers, id, answered)).streams.size
    })

    const result = {account, initiated: true, streams: streams.size - left}
    if (left > 0) {
      throw new CliError(`${counted(left, 'stream')} of account ${account} are not deleted yet`, {
        exitCode: ExitCode.Timeout,
        hint: 'the servers continue to delete them; raise --timeout to wait longer',
        result,
      })
    }

    if (streams.size === 0) this.log('It had no streams')
    else this.log(`Deleted ${counted(streams.size, 'stream')} of account ${account}`)

    this.changes.logDeletionToStderr(`Deleted ${data}`)
    return result
  }
}

/**
 * Waits until nothing is left, or for a time (ms).
 *
 * @returns the number left
 */
const leftAfter = (timeout: number, count: () => Promise<number>): Promise<number> =>
  poll(count, {timeout, interval: POLL_MS, until: (left) => left === 0})

type Content = {messages: Integer; bytes: Integer}

const STREAMS = {stream_detail: [{name: '', state: {messages: 0, bytes: 0} as Content}]}

/**
 * The content of each stream's largest replica, and the number of servers that responded.
 *
 * @param expect the number of running servers, if known
 * @throws CliError if there are several meta leaders
 */
async function streamsOfAccount(servers: Servers, account: string, expect?: number) {
  const {answers} = await collectAnswers(servers, {
    kind: 'JSZ',
    options: {account, streams: true},
    expect,
  })
  const members = findMetaGroup(answers)?.replicas.map(({name}) => name) ?? []
  const down = members.filter((name) => !answers.some(({server}) => server.name === name))

  const streams = new Map<string, Content>()
  for (const {data} of answers) {
    for (const {stream_detail} of fitToModel(data.account_details, [STREAMS])) {
      for (const {name, state} of stream_detail) {
        if (state.bytes >= (streams.get(name)?.bytes ?? 0)) streams.set(name, state)
      }
    }
  }

  return {streams, answered: answers.length, down}
}
