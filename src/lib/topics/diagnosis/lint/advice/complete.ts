import {type Behaviour, serverHas} from '#core/base/server-versions.ts'
import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import {adviceCommand, advise, formatCommands} from '#core/jetstream/health/advice.ts'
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
 *
 * @param version of the oldest server of the stream
 * @param flags connection flags for each command
 */
export function completeAdvice(
  problem: LintFinding,
  setup: StreamFacts,
  version: string,
  flags: string[] = [],
  account: AccountInfo = {},
): Pick<Finding, 'ways'> & {command: string} {
  const has = (behaviour: Behaviour) => serverHas(version, behaviour)
  const situation = {...setup, problem, has, account}
  const check = LINT_CHECKS[problem.check]
  const format = (commands: string[][]) => formatCommands(commands.map(toBucketCommand), flags)

  const usual = check.command?.(situation) ?? showInfo(situation)
  const own = fitToAccount(problem.commands ?? [usual], situation)
  const ways = [!own && BEYOND_ACCOUNT, ...(check.advice?.(situation) ?? [])]
    .filter((advice) => advice !== false)
    .map(({text, commands}) => {
      const fitted = commands && fitToAccount(commands, situation)
      if (fitted) return {text, command: format(fitted)}
      return commands ? BEYOND_ACCOUNT : {text}
    })
  return {command: format(own ?? [usual]), ...(ways.length > 0 && {ways})}
}
