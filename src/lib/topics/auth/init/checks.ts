import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {type Algorithm, algorithmOf} from '#core/base/key-ids.ts'
import {shellLine} from '#core/base/text.ts'
import {contextExists, readContext} from '#core/connection/context-store/store.ts'
import {SYSTEM_ACCOUNT} from '../change/change.ts'
import {isSystem} from '../store/select.ts'
import type {Operator} from '../store/store.ts'
import {readAccount} from '../store/store.ts'
import {systemContextName} from './setup.ts'

const listContextNames = (operatorName: string): string[] => [
  operatorName,
  systemContextName(operatorName),
]

/** @throws CliError (8) if a context has a name that a new operator needs */
export function refuseTakenContexts(operatorName: string): void {
  const taken = listContextNames(operatorName).find(contextExists)
  if (taken) {
    throw new CliError(`context ${taken} already exists`, {
      exitCode: ExitCode.Conflict,
      hint: 'choose another name',
    })
  }
}

/** @throws UsageError if the application would be in the system account, and control all servers */
export function refuseSystemAccount(operator: Operator | undefined, name: string): void {
  const existing = operator && readAccount(operator, name)
  // File systems may ignore the case of the name.
  const isNewSystem = !operator?.claims.nats.system_account && name.toUpperCase() === SYSTEM_ACCOUNT
  if (isNewSystem || (existing && isSystem(existing))) {
    throw new UsageError(
      `--account: ${name} is the system account, whose users control all servers`,
      'choose another name for the account of applications',
    )
  }
}

/** @throws CliError (8) if the operator exists with another algorithm */
export function refuseOtherAlgorithm(operator: Operator | undefined, wanted?: Algorithm): void {
  const existing = operator && algorithmOf(operator.claims.sub)
  if (!existing || !wanted || existing === wanted) return
  throw new CliError(`operator ${operator.name} already exists with the algorithm ${existing}`, {
    exitCode: ExitCode.Conflict,
    hint: 'leave out --alg, or choose another name',
  })
}

/**
 * An existing operator and its contexts are not changed, so they must have the wanted URLs already.
 */
export function refuseOtherUrls({name, claims}: Operator, wantedUrls: string[]): void {
  const contexts = listContextNames(name).filter(contextExists)
  const existing = [
    {
      title: `operator ${name}`,
      urls: (claims.nats.operator_service_urls ?? []).join(','),
      editCommand: shellLine`nats auth operator edit ${name} --service URL`,
    },
    ...contexts.map((context) => ({
      title: `context ${context}`,
      urls: readContext(context).url,
      editCommand: shellLine`nats context add ${context} --server URL`,
    })),
  ]

  const conflict = existing.find(({urls}) => urls !== wantedUrls.join(','))
  if (conflict) {
    throw new CliError(`${conflict.title} already exists with ${conflict.urls || 'no URL'}`, {
      exitCode: ExitCode.Conflict,
      hint: `omit --url to keep the current URL, or change it with: ${conflict.editCommand}`,
    })
  }
}
