import {CliError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {isSystem} from '../store/select.ts'
import {type Account, isTrusted, type Operator} from '../store/store.ts'

/**
 * Creates the server configuration that accepts the users of an operator
 * (https://docs.nats.io/running-a-nats-service/configuration/securing_nats/auth_intro/jwt/resolver).
 *
 * @param folder for pushed accounts, as a configuration value; without one, the memory resolver
 */
export function serverConfig(operator: Operator, accounts: Account[], folder?: string): string {
  if (!accounts.some(isSystem)) {
    throw new CliError(`the store has no system account for operator ${operator.name}`, {
      hint: operator.claims.nats.system_account
        ? 'restore the operator and its accounts: nats auth operator restore'
        : `add one: ${shellLine`nats auth init ${operator.name}`}`,
    })
  }

  const resolver = folder ? `{\n  type: full\n  dir: ${folder}\n  allow_delete: true\n}` : 'MEMORY'
  const preload = accounts.map(({name, claims, jwt}) => `  # ${name}\n  ${claims.sub}: ${jwt}`)
  return `# Operator ${operator.name}
operator: ${operator.jwt}
system_account: ${operator.claims.nats.system_account}

resolver: ${resolver}
resolver_preload: {
${preload.join('\n')}
}
`
}

export const untrustedAccounts = (accounts: Account[]): string[] =>
  accounts.flatMap((account) =>
    isTrusted(account)
      ? []
      : `servers reject account ${account.name} because the key that signed it is no longer accepted; sign it again: ${shellLine`nats auth account edit ${account.name}`}`,
  )
