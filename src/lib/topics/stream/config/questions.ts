// This file has the prompts of `stream add`. Each question gives the value of one option, which is
// a flag of the command. A question is open if it applies and its option has no value yet.
// `askQuestions` asks the open ones in turn, and repeats one if objections.ts doubts its answer.
// An `AnswerCheck` validates the text of one answer: it returns an error message, or undefined.
import {CliError, ExitCode, type UsageError} from '#core/base/errors.ts'
import {type Integer, parseInteger} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {shellLine} from '#core/base/text.ts'
import {isNow, NS_PER_MS, toRfc3339} from '#core/base/units.ts'
import {readDurationLimit, readLimit, readSizeLimit} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {type StreamSource, streamSettings, type Transform} from '#core/jetstream/api/streams.ts'
import {askQuestions} from '#core/jetstream/change/answers.ts'
import {checkSubject} from '#core/message/subject.ts'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import {goDuration} from '#core/output/human.ts'
import {
  type AnswerCheck,
  askChoice,
  askText,
  askYes,
  checkWith,
  KEYS_NOTICE,
  refuseMissingWithoutTerminal,
} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {writeStderr} from '#core/output/stdout.ts'
import {newStreamFlags, parseSource, type StreamOptions} from './flags.ts'
import {proposeSize, proposeWindow} from './proposals.ts'

type OptionName = keyof typeof newStreamFlags

/** Connects when it is first needed. Returns undefined for a draft, which needs no server. */
export type Connect = () => Promise<JetStreamApi | undefined>

type Question = {
  option: OptionName
  /** When to ask; always if undefined. */
  when?: (options: StreamOptions) => boolean
  /** Returns the value of the option. */
  ask: (option: OptionName, options: StreamOptions) => Promise<unknown>
}

/** Shown for the answer `?`. */
const helpOn = (option: OptionName) => `--${option}: ${newStreamFlags[option].summary}`

const checkNotEmpty: AnswerCheck = (answer) => (answer ? undefined : 'a value is needed')
const isNoMirror = ({mirror}: StreamOptions) => !mirror

/** How to read the answer for a limit, and what an error says that it should be. */
type LimitKind = {read(text: string): Integer | undefined; expected: string}

const COUNT: LimitKind = {read: readLimit(-1), expected: 'a whole number'}
const SIZE: LimitKind = {read: readSizeLimit(-1), expected: 'a size such as 512, 10k or 1GB'}
const DURATION: LimitKind = {
  read: readDurationLimit,
  expected: 'a duration such as 90s, 1h30m or 7d',
}

async function askLimit(
  question: string,
  option: OptionName,
  {read, expected}: LimitKind,
  initial = '-1',
): Promise<Integer> {
  const check: AnswerCheck = (answer) =>
    read(answer) === undefined ? `not ${expected}, or -1 for no limit` : undefined
  return read(await askText(question, `--${option}`, initial, check, helpOn(option)))!
}

function askOneOf(
  question: string,
  option: OptionName,
  initial: string,
  choices: [value: string, name: string, description: string][],
): Promise<string> {
  const shown = choices.map(([value, name, description]) => ({value, name, description}))
  return askChoice(question, `--${option}`, shown, initial)
}

/** The question is whether to allow something, but the option denies it: "no" returns true. */
async function askIfDenied(question: string, option: OptionName): Promise<boolean> {
  const isAllowedByDefault = true
  const help = `"no" sets --${option}, which cannot be undone`
  return !(await askYes(question, `--no-${option}`, isAllowedByDefault, help))
}

/** All questions, in the order of the Go client. */
const listQuestions = (connect: Connect): Question[] => [
  {
    option: 'subjects',
    when: ({mirror, source}) => !mirror && !source,
    ask: async (option) => {
      const check: AnswerCheck = (answer) => checkNotEmpty(answer.replaceAll(/[\s,]/g, ''))
      return [await askText('Subjects', '--subjects', '', check, helpOn(option))]
    },
  },
  {
    option: 'storage',
    ask: (option) =>
      askOneOf('Storage', option, 'file', [
        ['file', 'file', 'On disk'],
        ['memory', 'memory', 'In memory: lost when the servers restart'],
      ]),
  },
  {
    option: 'replicas',
    ask: async (option) => {
      const check: AnswerCheck = (answer) =>
        /^[1-5]$/.test(answer) ? undefined : 'a number of servers from 1 to 5'
      return Number(await askText('Replication', '--replicas', '1', check, helpOn(option)))
    },
  },
  {
    option: 'retention',
    ask: (option) =>
      askOneOf('Retention Policy', option, 'limits', [
        ['limits', 'Limits', 'Keep messages until a limit is reached'],
        ['interest', 'Interest', 'Keep messages until all consumers have acknowledged them'],
        ['work', 'Work Queue', 'Keep messages until one consumer has acknowledged them'],
      ]),
  },
  {
    option: 'discard',
    ask: (option) =>
      askOneOf('Discard Policy', option, 'old', [
        ['new', 'New', 'At a limit, reject new messages'],
        ['old', 'Old', 'At a limit, delete the oldest messages'],
      ]),
  },
  {
    option: 'max-msgs',
    ask: (option) => askLimit('Stream Messages Limit, -1 for no limit', option, COUNT),
  },
  {
    option: 'max-msgs-per-subject',
    when: isNoMirror,
    ask: (option) => askLimit('Per Subject Messages Limit, -1 for no limit', option, COUNT),
  },
  {
    option: 'max-bytes',
    ask: async (option, options) => {
      const proposed = await proposeSize(await connect(), options)
      return askLimit('Total Stream Size, -1 for no limit', option, SIZE, proposed)
    },
  },
  {option: 'max-age', ask: (option) => askLimit('Maximum Age, -1 for no limit', option, DURATION)},
  {
    option: 'max-msg-size',
    ask: (option) => askLimit('Max Message Size, -1 for no limit', option, SIZE),
  },
  {
    option: 'dupe-window',
    when: isNoMirror,
    ask: async (option, options) => {
      const proposed = await proposeWindow(await connect(), options)
      const initial = goDuration(Number(proposed) / NS_PER_MS)
      const window = await askLimit('Duplicate tracking time window', option, DURATION, initial)

      // Undefined selects the default of the server, which may be shorter.
      return window === proposed ? undefined : window
    },
  },
  {
    option: 'allow-rollup',
    // With these, the server allows roll-ups whatever the answer.
    when: (options) => !options['allow-schedules'] && !options['subject-del-markers-ttl'],
    ask: (option) => askYes('Allow message Roll-ups', '--allow-rollup', false, helpOn(option)),
  },
  {option: 'deny-delete', ask: (option) => askIfDenied('Allow message deletion', option)},
  {
    option: 'deny-purge',
    ask: (option) => askIfDenied('Allow purging subjects or the entire stream', option),
  },
]

const checkStreamName: AnswerCheck = (answer) => {
  try {
    checkName('stream', answer)
  } catch (error) {
    return (error as UsageError).hint
  }
}

/**
 * Prompts for the name of a new stream and all missing settings; with `defaults` only for those
 * without a default. Without a terminal, and in CI, the defaults are assumed.
 *
 * @returns the name, the options with the answers, whether anything was asked, and whether open
 *   questions were skipped although --defaults was not given
 * @throws UsageError without a terminal, with everything that is missing
 */
export async function askStream(
  name: string | undefined,
  {defaults, ...given}: StreamOptions & {defaults?: boolean},
  connect: Connect,
): Promise<{name: string; options: StreamOptions; asked: boolean; assumesDefaults?: boolean}> {
  const isOpen = ({option, when}: Question, options: StreamOptions) =>
    options[option] === undefined && when?.(options) !== false
  const asksAll = !defaults && canAsk()
  // The subjects have no default, so that question is never skipped.
  const isSkipped = ({option}: Question) => !asksAll && option !== 'subjects'
  const questions = listQuestions(connect)
  const listToAsk = (options: StreamOptions) =>
    questions.filter((question) => isOpen(question, options) && !isSkipped(question))
  const optionsToAsk = listToAsk(given).map(({option}) => option)
  refuseMissingWithoutTerminal([
    ...(name === undefined ? ['STREAM'] : []),
    ...(optionsToAsk.includes('subjects') ? ['--subjects'] : []),
  ])
  const assumesDefaults =
    !defaults && questions.some((question) => isOpen(question, given) && isSkipped(question))

  const asksMirrorOrSources = asksAll && Boolean(given.mirror ?? given.source)
  const asked = optionsToAsk.length > 0 || name === undefined || asksMirrorOrSources
  if (asked) {
    // The prompts then begin with the context.
    await connect()
    writeStderr(KEYS_NOTICE)
  }

  const stream =
    name ??
    (await askText(
      'Stream Name',
      'the argument STREAM',
      '',
      checkStreamName,
      'STREAM: Name of the stream',
    ))

  let options: StreamOptions = {...given}
  if (optionsToAsk.length > 0) {
    await checkNameIsFree(await connect(), stream)
    const {createStreamCheck} = await import('./objections.ts')
    options = await askQuestions(options, {
      listOpen: listToAsk,
      ask: ({option, ask}, answers) => ask(option, answers),
      check: await createStreamCheck(stream, await connect()),
    })
  }

  if (asksMirrorOrSources && options.mirror) {
    options.mirror = await askMirrorOrSource(options.mirror, 'mirror')
  }
  if (asksMirrorOrSources && options.source) {
    const sources: string[] = []
    for (const source of options.source) sources.push(await askMirrorOrSource(source, 'source'))
    options.source = sources
  }

  return {name: stream, options, asked, assumesDefaults}
}

/** @throws CliError (8) if the name is in use, before the other questions */
async function checkNameIsFree(api: JetStreamApi | undefined, name: string): Promise<void> {
  if (!(await api?.optional((api) => ifFound(streamSettings(api, name))))) return
  throw new CliError(`stream name already in use: ${name}`, {
    exitCode: ExitCode.Conflict,
    hint: `change it: ${shellLine`nats stream edit ${name}`}`,
  })
}

/**
 * Prompts for the settings of a mirror or source that was given by its name. JSON contains them
 * already.
 *
 * @returns the value for the flag: the name or JSON
 */
async function askMirrorOrSource(given: string, kind: 'mirror' | 'source'): Promise<string> {
  const flag = `--${kind}`
  const source = parseSource(flag, given)
  if (given.trimStart().startsWith('{')) return given

  // A stream has only one mirror, but can have several sources, which prompts must tell apart.
  const isMirror = kind === 'mirror'
  const mirrorOrName = isMirror ? kind : `"${source.name}"`
  const label = isMirror ? kind : `${kind} ${mirrorOrName}`
  const ask = (question: string, check?: AnswerCheck, initial?: string) =>
    askText(question, flag, initial, check, helpOn(kind))

  if (
    await askYes(
      `Configure a custom durable consumer${isMirror ? '' : ` for ${mirrorOrName}`}`,
      flag,
    )
  ) {
    source.consumer = {
      name: await ask(
        'Durable consumer name',
        checkWith((answer) => checkName('consumer', answer)),
      ),
      deliver_subject: await ask('Delivery subject', checkWith(checkSubject)),
    }
  } else if (await askYes(`Adjust ${label} start`, flag)) {
    Object.assign(source, await askStart(label, ask))
  }

  if (await askYes(`Adjust ${label} filter and transform`, flag)) {
    Object.assign(source, await askFilters(label, ask))
  }

  if (await askYes(`Import ${mirrorOrName} from a different JetStream domain`, flag)) {
    source.external = {
      api: `$JS.${await ask('JetStream domain', checkNotEmpty)}.API`,
      deliver: await ask('Delivery prefix'),
    }
  } else if (await askYes(`Import ${mirrorOrName} from a different account`, flag)) {
    source.external = {
      api: await ask('API prefix of the account', checkNotEmpty),
      deliver: await ask('Delivery prefix', checkNotEmpty),
    }
  }

  const hasOnlyName = Object.keys(source).length === 1
  return hasOnlyName ? source.name : toJson(source)
}

type Ask = (question: string, check?: AnswerCheck, initial?: string) => Promise<string>

const readTime = (text: string) => (isNow(text) ? new Date().toISOString() : toRfc3339(text))

async function askStart(label: string, ask: Ask): Promise<Partial<StreamSource>> {
  const capitalized = label.charAt(0).toUpperCase() + label.slice(1)
  const checkSequence: AnswerCheck = (answer) =>
    /^\d+$/.test(answer) ? undefined : 'not a sequence'
  const sequence = parseInteger(await ask(`${capitalized} Start Sequence`, checkSequence, '0')) ?? 0
  if (sequence > 0) return {opt_start_seq: sequence}

  const checkTime: AnswerCheck = (answer) =>
    answer === '' || readTime(answer)
      ? undefined
      : 'not a time such as 2026-01-31 23:59:59 (local) or 2026-01-31T23:59:59Z'
  const time = await ask(`${capitalized} Start Time (YYYY-MM-DD HH:MM:SS)`, checkTime)
  return time ? {opt_start_time: readTime(time)} : {}
}

async function askFilters(label: string, ask: Ask): Promise<Partial<StreamSource>> {
  const checkFilter = checkWith(
    (answer) => answer && checkSubject(answer, 'subject', {wildcards: true}),
  )
  const transforms: Transform[] = []
  for (;;) {
    const src = await ask(`Filter ${label} by subject (hit enter to finish)`, checkFilter)
    if (!src) break
    const checkDestination = checkWith((answer) => answer && subjectMapping(src, answer))
    transforms.push({src, dest: await ask('Subject transform destination', checkDestination)})
  }

  const [first] = transforms
  if (!first) return {}

  // All servers support a single filter, but only newer ones several.
  if (transforms.length === 1 && !first.dest) return {filter_subject: first.src}
  return {subject_transforms: transforms}
}
