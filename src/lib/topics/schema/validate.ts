import Ajv, {type ErrorObject, type ValidateFunction} from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import {CliError} from '#core/base/errors.ts'
import {findSimilarWord} from '#core/base/flag-words.ts'
import {parsePlainJson, toJson} from '#core/base/json.ts'
import {truncate} from '#core/base/text.ts'
import {counted} from '#core/output/human.ts'
import {findType, loadSchema, suggestType} from './types.ts'

/**
 * Larger messages, in characters of JSON, can have more faults than fit in memory, so only the
 * first is reported.
 */
const MAX_SIZE_FOR_ALL_FAULTS = 2 ** 20

/** Lists the faults of a message as `/path/to/field: fault`. An unknown type is a fault as well. */
export function listFaults(message: unknown, type: string): string[] {
  const knownType = findType(type)
  if (!knownType) return [`unknown schema type ${type}: ${suggestType(type)}`]
  const json = toJson(message)
  const validate = getValidator(knownType, json.length <= MAX_SIZE_FOR_ALL_FAULTS)
  // Ajv does not support BigInt.
  if (validate(parsePlainJson(json))) return []
  return [...new Set(validate.errors!.filter(isWorthReporting).map(describeFault))]
}

/** Compiling a schema takes longer than checking many messages. */
const validators = new Map<string, ValidateFunction>()

function getValidator(type: string, allErrors: boolean): ValidateFunction {
  const key = `${type} ${allErrors}`
  const cached = validators.get(key)
  if (cached) return cached

  const ajv = new Ajv({allErrors, verbose: true, strict: false})
  addFormats.default(ajv, ['date-time'])
  const validate = ajv.compile(loadSchema(type))
  validators.set(key, validate)
  return validate
}

/**
 * Omits errors about the other branches of a choice: each message may also be null, or an error.
 */
const isWorthReporting = ({keyword, params}: ErrorObject) =>
  keyword !== 'if' && keyword !== 'anyOf' && !(keyword === 'type' && params.type === 'null')

function describeFault({
  keyword,
  instancePath: path,
  params,
  message,
  parentSchema,
  data,
}: ErrorObject): string {
  const butIs = `but is ${truncate(JSON.stringify(data), 60)}`
  switch (keyword) {
    case 'required':
      return `${path}/${params.missingProperty}: is missing`
    case 'additionalProperties': {
      const name: string = params.additionalProperty
      const near = findSimilarWord(name, Object.keys(parentSchema!.properties))
      return `${path}/${name}: is not a field of this message${near ? `; did you mean ${near}?` : ''}`
    }
    case 'type':
      return `${path || '/'}: must be ${[params.type].flat().join(' or ')} ${butIs}`
    case 'enum':
      return `${path}: must be one of ${params.allowedValues.join(', ')} ${butIs}`
    case 'const':
      return `${path}: must be ${JSON.stringify(params.allowedValue)} ${butIs}`
    default:
      return `${path}: ${message} ${butIs}`
  }
}

export const renderFaults = (name: string, faults: string[]): string =>
  `Validation errors in ${name}:\n${faults.map((fault) => `\n  ${fault}`).join('')}`

/**
 * The error after the faults were printed.
 *
 * @param result the output with --json
 */
export const notValid = (name: string, faults: string[], result: unknown): CliError =>
  new CliError(`${name} is not valid: ${counted(faults.length, 'fault')}`, {
    result,
    kind: 'finding',
  })
