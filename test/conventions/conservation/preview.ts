import type {Result} from '#support/run/cli.ts'
import {countAnnounced} from './messages.ts'

/** The dry run of a line, made just before the line itself. */
export type Preview = {
  text: Result
  /** Only if the text announces a loss or a partial failure. */
  json?: Result
}

/** @param run runs the line with further flags */
export async function runPreview(run: (flags: string) => Promise<Result>): Promise<Preview> {
  const text = await run('--dry-run')
  const hasDetails = text.code === 9 || countPlanned(text) > 0
  return {text, json: hasDetails ? await run('--dry-run --json') : undefined}
}

export const isAccepted = ({code}: Result): boolean => code === 0 || code === 10

/**
 * Whether messages arrive for a benchmark depends on other clients, and on the machine: a full
 * stream can delete a message before the subscriber has read it.
 */
const isIdle = ({stderr}: Result): boolean =>
  /error: (nothing happened for|\d+ acknowledged messages? lost)/.test(stderr)

/** Only the system account can find out whether a cluster has a server for another replica. */
const lacksServer = ({stderr}: Result): boolean => stderr.includes('peer remap failed (10075)')

/**
 * Compares a dry run with the real one: it fails in the same way or not at all, and announces what
 * is lost.
 *
 * @param lost the number of messages that the real run has deleted, or not restored
 */
export function findWrongPreview(
  {text, json = text}: Preview,
  real: Result,
  lost: number,
): string | undefined {
  const output = `${text.stdout}${text.stderr}`
  if (text.code !== json.code) return `exits with ${text.code}, but with ${json.code} for --json`
  const isUnpredictable = isIdle(real) || (lacksServer(real) && lost === 0)
  if (isAccepted(text) ? real.code !== 0 && !isUnpredictable : real.code !== text.code) {
    return `exits with ${text.code}, the real run with ${real.code}: ${text.stderr}${real.stderr}`
  }
  if (!isAccepted(text) && !(text.stderr.includes('error:') && json.stderr.includes('error:'))) {
    return `fails without an error: ${output}`
  }

  if (lost === 0) return undefined
  // `kv import` replaces values on purpose.
  const isImport = text.stdout.includes(' can be stored in ')
  if (text.code === 0 && !isImport) return `exits with 0, but ${lost} are lost`
  if (countPlanned(text) < lost) return `does not announce ${lost} messages: ${output}`
  if (isAccepted(json) && countInJson(json.stdout) < lost) {
    return `has no ${lost} messages in its JSON: ${json.stdout}`
  }
  return undefined
}

/** A key has one message, an object two. A copy replaces its original and its dead letter. */
function countPlanned({stdout, stderr}: Result): number {
  const keys = stdout.match(/^Would delete (message \d+|key) /gm) ?? []
  const objects = stdout.match(/^(Would remove FILES >|would (put|delete)) /gm) ?? []
  const [, copies = 0] = /^Would publish (\d+)/m.exec(stdout) ?? []
  const pairs = objects.length + Number(copies)
  return countAnnounced(`${stdout}\n${stderr}`) + keys.length + 2 * pairs
}

/** Fields with a number of messages that would be deleted. */
const COUNTS = /"(?:messages|messages_planned|later|purged|markers|planned)": ?(\d+)/g
/** Fields that name the message, key or object that would be deleted. */
const NAMES = /"(seq|key|deleted|action)":/

function countInJson(json: string): number {
  const counted = [...json.matchAll(COUNTS)].reduce((sum, [, count]) => sum + Number(count), 0)
  if (counted === 0) return NAMES.test(json) ? Infinity : 0
  return counted + (json.includes('"already_published"') ? JSON.parse(json).planned : 0)
}
