import type {Msg} from '@nats-io/nats-core'
import {describeError, UsageError} from '#core/base/errors.ts'
import {examples, Flags, positiveDuration, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {splitCommand} from '#core/message/program.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {Backlog} from '#topics/auth/callout/backlog.ts'
import {CalloutCommand} from '#topics/auth/callout/command.ts'
import {askProgram} from '#topics/auth/callout/grant.ts'
import {createConfigIssuer, createOperatorIssuer} from '#topics/auth/callout/issuer.ts'
import {loadXkeys, xkeyFlag} from '#topics/auth/callout/request.ts'
import {CALLOUT_SUBJECT} from '#topics/auth/callout/response.ts'
import {answer, type Service} from '#topics/auth/callout/service.ts'
import {readKey} from '#topics/auth/files.ts'
import {chooseAccount, chooseOperator, findRole, operatorFlag} from '#topics/auth/store/select.ts'
import {listOperators} from '#topics/auth/store/store.ts'

/** By default, a server waits two seconds for the callout. */
const COMMAND_TIMEOUT_MS = 1500

type IssuerFlags = {issuer?: string; operator?: string; account?: string; key?: string}

export default class AuthCalloutServe extends CalloutCommand {
  readonly impact = 'writes'
  static override summary = 'Answer auth callout requests, for development and tests'
  static override description =
    `Connect as a user that bypasses the callout. A server with auth_callout in its configuration needs --issuer; in operator mode, the keys come from the store.

--command runs a program for each login, without a shell. It gets the request as JSON on stdin, with the password or token in connect_opts. Exit code 0 admits the client if stdout is empty, true, or a JSON object, which may choose "account", "name", "permissions" and "expiry". Any other output refuses it. So does another exit code, with the first line of stderr as the reason. See \`nats help auth-callout\`.`
  static override examples = examples(
    '--account SHOP --allow-all --context ACME',
    '--account APP --issuer issuer.nk --command ./dispatch.sh --context ACME',
  )
  static override commonFlags = ['account', 'command', 'allow-all', 'issuer']
  static override flags = withDefaultsInHelp(
    {
      'allow-all': Flags.boolean({summary: 'Admit every client'}),
      command: textFlag('COMMAND', 'Program that admits or refuses each client'),
      'command-timeout': positiveDuration({summary: 'Refuse a client if the program takes longer'}),
      account: textFlag(
        'ACCOUNT',
        'Account of the admitted clients, unless the program chooses one',
      ),
      issuer: textFlag('FILE', "Seed of the issuer in the server's configuration"),
      xkey: xkeyFlag,
      key: textFlag('ROLE', 'Role of the admitted clients, in operator mode'),
      operator: operatorFlag,
    },
    {'command-timeout': '1.5s'},
  )
  static override contradictions = [
    {'allow-all': ['command', 'command-timeout'], issuer: ['operator', 'key']},
  ]

  async run() {
    const {flags} = await this.parse(AuthCalloutServe)
    const {account, command, 'command-timeout': timeout = COMMAND_TIMEOUT_MS} = flags
    if (command === undefined && !(flags['allow-all'] && account)) {
      throw new UsageError('give --command, or --allow-all with --account')
    }

    const argv = command === undefined ? undefined : splitCommand(command, '--command')
    const service: Service = {
      issuer: await openIssuer(flags, this.reporter),
      xkeys: await loadXkeys(flags.xkey),
      backlog: new Backlog(),
      account,
      // With --allow-all, the empty grant admits the client to --account.
      decide: async (request) => (argv ? askProgram(argv, request, timeout) : {}),
    }

    const receive = (message: Msg) =>
      answer(message, service).then(
        (login) => this.report(login),
        (error) => this.inform(`Cannot answer a request: ${describeError(error).message}`),
      )
    const allowAllNote = argv ? '' : `; every client is admitted to ${account}`
    await this.listen(
      [{subject: CALLOUT_SUBJECT, queue: 'callout', receive}],
      `Listening on ${CALLOUT_SUBJECT}${allowAllNote}`,
      (connection) => service.backlog.follow(connection),
    )
  }
}

async function openIssuer({issuer, operator, account, key}: IssuerFlags, reporter: Reporter) {
  if (issuer !== undefined) return createConfigIssuer(await readKey(issuer))
  if (listOperators().length === 0) {
    throw new UsageError('there is no key to sign with', 'give --issuer, or create an operator')
  }
  if (account === undefined) {
    return createOperatorIssuer(await chooseOperator(reporter, operator), key)
  }

  const target = await chooseAccount(reporter, account, operator)
  // This throws if the account has no such role.
  if (key !== undefined) findRole(target, key)
  return createOperatorIssuer(target.operator, key)
}
