import {type Behaviour, serverHas} from '#core/base/server-versions.ts'
import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import {type Advice, adviceCommand, advise, formatCommands} from '#core/jetstream/health/advice.ts'
import type {Finding} from '#core/output/layout/findings.ts'
import {LINT_CHECKS, type LintFinding} from '../catalog.ts'
import type {Situation} from '../checks/check.ts'
import type {StreamFacts} from '../setup.ts'
import {fitToAccount} from './account.ts'
import {toBucketCommand} from './bucket.ts'

const BEYOND_ACCOUNT = advise('the account allows no more replicas or storage: ask its operator')

const showInfo = ({stream: {config}, problem: {consumer}}: Situation): string[] =>
  consumer
    ? adviceCommand('consumer', 'info', [config.name, consumer])
    : adviceCommand('stream', 'info', [config.name])

/**
 * The command and the advice of a finding as they are printed, for its servers and its account.
 * A way is one piece of advice, with its commands as one line. `BEYOND_ACCOUNT` replaces a way that
 * the account does not allow, and is the first way if it does not allow the finding's own commands.
 *
 * @param version of the oldest server of the stream
 * @param flags connection flags for each command
 */
export function completeAdvice(
  problem: LintFinding,
  facts: StreamFacts,
  version: string,
  flags: string[] = [],
  account: AccountInfo = {},
): Pick<Finding, 'ways'> & {command: string} {
  const has = (behaviour: Behaviour) => serverHas(version, behaviour)
  const situation = {...facts, problem, has, account}
  const check = LINT_CHECKS[problem.check]
  const format = (commands: string[][]) => formatCommands(commands.map(toBucketCommand), flags)
  const toWay = ({text, commands}: Advice) => {
    if (!commands) return {text}
    const fitted = fitToAccount(commands, situation)
    return fitted ? {text, command: format(fitted)} : BEYOND_ACCOUNT
  }

  const defaultCommand = check.command?.(situation) ?? showInfo(situation)
  const fittedCommands = fitToAccount(problem.commands ?? [defaultCommand], situation)
  const ways = (check.advice?.(situation) ?? []).filter((advice) => advice !== false).map(toWay)
  if (!fittedCommands) return {command: format([defaultCommand]), ways: [BEYOND_ACCOUNT, ...ways]}
  return {command: format(fittedCommands), ...(ways.length > 0 && {ways})}
}
