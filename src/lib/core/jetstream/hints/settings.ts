import {isRestore, type RequestFailure} from './failure.ts'

/** The flags with which commands set the fields of a stream or consumer. */
const FLAGS = {
  max_bytes: ['max-bytes', 'max-bucket-size', 'maxbytes'],
  max_consumers: ['max-consumers'],
  num_replicas: ['replicas'],
  storage: ['storage'],
  subjects: ['subjects'],
  sources: ['source'],
  'placement.tags': ['tag', 'tags'],
  'placement.cluster': ['cluster'],
  max_ack_pending: ['max-pending'],
  max_batch: ['max-pull-batch'],
  inactive_threshold: ['inactive-threshold'],
}

export type Field = keyof typeof FLAGS

/** The flag for a field, if the running command has one: `--max-bytes`. */
export function findFlag({command}: RequestFailure, field: Field): string | undefined {
  const name = FLAGS[field].find((flag) => flag in (command.flags ?? {}))
  return name && `--${name}`
}

/**
 * Says how to give a field a value with the running command; undefined if it cannot.
 *
 * @param inFile the value in JSON, if it is not the one for the flag
 */
export function suggestValue(
  failure: RequestFailure,
  field: Field,
  value: string | number,
  inFile: string | number = value,
): string | undefined {
  const flag = findFlag(failure, field)
  if (flag) return `set ${flag} ${value}`
  if (failure.command.id === 'apply') return `set ${field} to ${value}`
  if (!isRestore(failure)) return undefined

  const restore =
    'config' in (failure.command.flags ?? {})
      ? 'restore with --config'
      : `restore ${failure.stream} with \`nats stream restore\`, --config`
  return `set ${field} to ${inFile} in a copy of backup.json, and ${restore} and that file`
}
