// Turns the tasks of --allow into the flags --pub-allow, --sub-allow and --allow-pub-response.
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {isName} from '#core/jetstream/api/name.ts'
import {checkSubject, covers, overlap} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {formatUsage, type Needs, TASKS} from './tasks.ts'
import {type UserFlags, withoutTemplates} from './user-limits.ts'

/** Nobody uses this subject. An empty list would allow all. */
const NO_SUBJECT = '_NONE'
/** The inbox prefix of an application that sets none. */
const SHARED_INBOX = '_INBOX'

/** The connection flags that say how the application connects. */
type ApplicationFlags = {'inbox-prefix'?: string; 'js-domain'?: string; 'js-api-prefix'?: string}

/**
 * @param written the names of the flags on the command line. A context, a variable or a shell
 *   describes the connection of this program, and not that of the application.
 * @returns also the reminder to set the inbox prefix, if the application needs one of its own
 * @throws UsageError for a task that could allow more than it says
 */
export function expandTasks<F extends UserFlags>(
  flags: F & ApplicationFlags,
  written: string[],
  reporter: Reporter,
  {isRole = false} = {},
): {flags: F; reminder?: string} {
  const ifWritten = (name: keyof ApplicationFlags) =>
    written.includes(name) ? flags[name] : undefined
  const inbox = ifWritten('inbox-prefix')
  if (!flags.allow) {
    if (inbox) {
      reporter.warn(
        '--inbox-prefix applies only with --allow, so the permitted inbox stays as it is',
      )
    }
    return {flags}
  }
  if (ifWritten('js-api-prefix')) {
    throw new UsageError(
      '--js-api-prefix cannot be used with --allow',
      'give the subjects of the import with --pub-allow, or a domain with --js-domain',
    )
  }

  // Later errors for functions would name --pub-allow or --sub-allow.
  for (const text of flags.allow) withoutTemplates(text, '--allow', isRole)
  if (inbox) withoutTemplates(inbox, '--inbox-prefix', isRole)

  const needs = flags.allow.map((text) => readTask(text, inbox, reporter))
  const requests = needs.flatMap(({pub = []}) => pub)
  const replies = needs.some((one) => one.replies)
  if (requests.length > 0 && !inbox) {
    throw new UsageError(
      '--allow needs --inbox-prefix, because users with the same inbox can read the replies of each other',
      `add --inbox-prefix _INBOX_NAME, and set the same prefix in the application. To share the default inbox, add --inbox-prefix ${SHARED_INBOX}`,
    )
  }
  if (replies && flags['allow-pub-response'] === false) {
    throw new UsageError('--no-allow-pub-response cannot be used with the task serve')
  }

  const pub = [
    ...requests,
    ...toDomain(requests, ifWritten('js-domain')),
    ...(flags['pub-allow'] ?? []),
  ]
  const sub = [...needs.flatMap((one) => one.sub ?? []), ...(flags['sub-allow'] ?? [])]
  if (inbox) sub.push(`${checkInbox(inbox)}.>`)
  const setsReplies = (flags['max-responses'] ?? flags['response-ttl']) !== undefined
  const expanded = {
    'pub-allow': pub.length > 0 ? [...new Set(pub)] : [NO_SUBJECT],
    'sub-allow': [...new Set(sub)],
    // Tasks replace all that is allowed, so without `serve`, an earlier permission to reply ends.
    'allow-pub-response': flags['allow-pub-response'] ?? (replies || setsReplies),
  }
  const isOwnInbox = inbox && inbox !== SHARED_INBOX
  const reminder = isOwnInbox ? `The application must set the inbox prefix ${inbox}` : undefined
  return {flags: {...flags, ...expanded}, reminder}
}

function readTask(text: string, inbox: string | undefined, reporter: Reporter): Needs {
  // Lists of subjects are split at commas later.
  if (text.includes(',')) {
    throw new UsageError(`--allow: ${quote(text)} has a comma`, 'give --allow once for each task')
  }
  const [name = '', value] = text.split(/:(.*)/s)
  const task = Object.hasOwn(TASKS, name) ? TASKS[name] : undefined
  if (!task) {
    const names = Object.keys(TASKS).join(', ')
    throw new UsageError(`--allow: ${quote(name)} is not a task`, `use one of ${names}`)
  }

  const placeholders = task.form.match(/\w+/g) ?? []
  // Subjects and keys may contain slashes.
  const split = (all: string) => (placeholders.length > 1 ? all.split(/\/(.*)/s, 2) : [all])
  const values = value === undefined ? [] : split(value)
  const missing = placeholders.length - values.length
  const isLastOptional = task.form.endsWith(']')
  const isComplete = missing === 0 || (missing === 1 && isLastOptional)
  if (!isComplete || values.includes('')) {
    throw new UsageError(`--allow: ${quote(text)} must have the form ${formatUsage(name, task)}`)
  }
  for (const [i, one] of values.entries()) checkValue(placeholders[i]!, one)

  const [first = '', second] = values
  const reach = task.form === 'SUBJECT' && describeReach(withoutFunctions(first), inbox)
  if (reach) {
    reporter.warn(
      `--allow ${quote(text)} includes ${reach}; name only the subjects of the application`,
    )
  }
  return task.needs(first, second)
}

/** A role can have functions such as `{{name()}}`. */
const withoutFunctions = (text: string): string => text.replace(/\{\{.*?\}\}/g, 'x')

/** Checks a value by its placeholder, so that it cannot match more than it says. */
function checkValue(placeholder: string, given: string): void {
  const value = withoutFunctions(given)
  if (placeholder === 'SUBJECT' || placeholder === 'KEYS') {
    checkSubject(value, '--allow', {wildcards: true})
  } else if (!isName(value) || (placeholder === 'BUCKET' && !/^[\w-]+$/.test(value))) {
    throw new UsageError(
      `--allow: ${quote(given)} is not a valid ${placeholder.toLowerCase()} name`,
      'give one name, without dots, wildcards or spaces, and repeat --allow for others',
    )
  }
  // The permission `a.*` would also match a request to watch `a.>`.
  if (placeholder === 'KEYS' && value.includes('*')) {
    throw new UsageError(
      `--allow: the keys ${quote(given)} have a *`,
      'name one key, or a prefix: eu.>',
    )
  }
}

const API_SUBJECTS = ['STREAM', 'CONSUMER', 'DIRECT'].map((group) => `$JS.API.${group}.>`)

/** What a subject reaches besides those of an application. */
function describeReach(subject: string, inbox = ''): string {
  const isOwnInbox = covers(`${withoutFunctions(inbox)}.>`, subject)
  // The last tokens of an inbox are random.
  const hasOtherInboxes = subject.startsWith(SHARED_INBOX)
    ? !isOwnInbox
    : ['_INBOX.a', '_INBOX.a.b'].some((other) => covers(subject, other))
  const reached = [
    API_SUBJECTS.some((api) => overlap(subject, api)) &&
      'the JetStream API, which can read and delete all streams',
    hasOtherInboxes && 'the inboxes of other users',
  ]
  return reached.filter(Boolean).join(', and ')
}

function checkInbox(prefix: string): string {
  if (prefix.includes(',')) throw new UsageError(`--inbox-prefix: ${quote(prefix)} has a comma`)
  checkSubject(withoutFunctions(prefix), '--inbox-prefix')
  return prefix
}

/** The servers of a domain remove its prefix from a subject before they check it, and others do not. */
function toDomain(subjects: string[], domain: string | undefined): string[] {
  if (!domain) return []
  if (!isName(domain) || domain.includes(',')) {
    throw new UsageError(
      `--js-domain: ${quote(domain)} is not a valid name`,
      'give one domain, without dots, wildcards or spaces',
    )
  }
  return subjects
    .filter((subject) => /^\$(JS\.API|KV)\./.test(subject))
    .map((subject) => `$JS.${domain}.API.${subject.replace(/^\$JS\.API\./, '')}`)
}
