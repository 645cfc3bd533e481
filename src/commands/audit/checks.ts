import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type CheckInfo, describeCheck} from '#topics/diagnosis/audit/analysis.ts'
import {CHECKS} from '#topics/diagnosis/audit/checks.ts'

export default class AuditChecks extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List the available checks'
  static override aliases = ['audit:ls']
  static override examples = examples('', '--json')

  async run() {
    await this.parse(AuditChecks)
    const checks = CHECKS.map(describeCheck)

    const rows = checks.map((check) => [
      check.suite,
      check.code,
      check.description,
      formatSettings(check),
    ])
    const options = {shorten: ['Configuration'], drop: ['Suite']}
    this.log(() =>
      renderTable('Audit Checks', ['Suite', 'Code', 'Description', 'Configuration'], rows, options),
    )
    return checks
  }
}

/** `memory (90%), store (90%)` */
const formatSettings = ({configuration}: CheckInfo) =>
  Object.values(configuration)
    .map(({key, default: value, unit}) => `${key} (${formatNumber(value)}${unit})`)
    .join(', ')
