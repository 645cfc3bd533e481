// Hints for a configuration that the server refuses, whatever its limits are.
import {shellLine} from '#core/base/text.ts'
import {findBucketKind} from '../bucket/kind.ts'
import {isUpdate, type RequestFailure} from './failure.ts'

/** The descriptions of servers, and those of a dry run. */
const STORES_API = /requires? no-ack|overlap with jetstream api/
const IS_FIXED = /can not (change|cancel)|cannot be changed/

/** Explains error 10052, which servers use for many settings. */
export function explainInvalidStream(failure: RequestFailure): string | undefined {
  const {description, stream} = failure
  if (STORES_API.test(description)) {
    return "begin each subject with a prefix, such as 'orders.>'; with no-ack on all subjects, publishers get no acknowledgements, and no bucket or other stream can be added"
  }
  if (description.includes('detected cycle')) {
    const flag = 'mirror-domain' in (failure.command.flags ?? {})
    const domain = flag ? '--mirror-domain DOMAIN' : '{"name":"ORIGIN","domain":"DOMAIN"}'
    return `it would copy from itself, or from one stream by two paths; for an origin of the same name in another domain, name that: ${domain}`
  }
  if (isUpdate(failure) && IS_FIXED.test(description) && !findBucketKind(stream)) {
    return `this setting needs a new stream: create one with \`nats stream add\`, on subjects that ${stream} does not store`
  }
  return undefined
}

/** Explains errors 10099 and 10100. */
export const explainWorkQueue = ({stream}: RequestFailure): string =>
  `a work queue has one consumer for each subject: let all workers share the one that \`${shellLine`nats consumer ls ${stream}`}\` shows, or give the consumers filters that do not overlap`
