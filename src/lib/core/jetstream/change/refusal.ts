import {type Behaviour, serverHas} from '#core/base/server-versions.ts'
import {ApiError} from '../api/api-error.ts'

/** The code and the description with which servers refuse a request, if it breaks the rule. */
export type RefusalRule<T> = [
  errCode: number,
  description: string,
  isBroken: (request: T) => unknown,
]

/** Rules by the behaviour of the servers that have them. */
export type RulesByVersion<T> = {[key in Behaviour | 'always']?: RefusalRule<T>[]}

/** The error that a server would send. It has the same exit code. */
export function toRefusal(errCode: number, description: string, hint?: string): ApiError {
  const error = new ApiError({code: 400, err_code: errCode, description})
  error.hint = hint ?? error.hint
  return error
}

/** The errors for all rules that are broken. */
export const listRefusals = <T>(
  rules: RulesByVersion<T>,
  request: T,
  version: string,
): ApiError[] =>
  Object.entries(rules)
    .flatMap(([key, list]) =>
      key === 'always' || serverHas(version, key as Behaviour) ? list : [],
    )
    .filter(([, , isBroken]) => isBroken(request))
    .map(([errCode, description]) => toRefusal(errCode, description))

/** @throws ApiError for the first rule that is broken */
export function checkRules<T>(rules: RulesByVersion<T>, request: T, version: string): void {
  const [refusal] = listRefusals(rules, request, version)
  if (refusal) throw refusal
}

/** Whether two different members of a list are related. */
export const hasPair = <T>(list: T[], areRelated: (one: T, other: T) => boolean): boolean =>
  list.some((one, i) => list.some((other, j) => i !== j && areRelated(one, other)))

/** Whether a value is above a limit. 0 and -1 are no limit. */
export const exceeds = (value: unknown, limit: unknown): boolean =>
  Number(limit) > 0 && Number(value) > Number(limit)

/** Servers refuse most durations below 100 ms. */
export const isTooShort = (nanoseconds: unknown, least = 100e6): boolean =>
  Number(nanoseconds) > 0 && Number(nanoseconds) < least
