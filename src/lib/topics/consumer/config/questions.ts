// `consumer add` prompts for the settings that no flag gives. Each question sets one option, which
// is named after its flag. A question is open while it applies and its option has no value.
// `askQuestions` asks the open ones in turn, and repeats one if objections.ts doubts the answer.
// An `AnswerCheck` returns an error message for the text of an answer, or undefined if it is valid.
import {MissingArgument} from '#core/base/errors.ts'
import {readDurationLimit, readLimit, readNanoseconds} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {askQuestions} from '#core/jetstream/change/answers.ts'
import {proposeMaxPending} from '#core/jetstream/change/compare.ts'
import {DEFAULT_MAX_PENDING} from '#core/jetstream/config/consumer-fields.ts'
import {
  type AnswerCheck,
  askChoice,
  askText,
  askYes,
  checkWith,
  refuseMissingWithoutTerminal,
} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {countBackoffSteps, defaultConsumerConfig, type Place} from './build.ts'
import {type ConsumerOptions, consumerFlags} from './flags.ts'
import {dropModeFlags} from './redundant.ts'
import {startPolicy} from './time.ts'

type Option = keyof typeof consumerFlags

const PROPOSED_BACKOFF_STEPS = 20

const readCountOrMinusOne = readLimit(-1)
const checkDurationOrMinusOne: AnswerCheck = (answer) =>
  readDurationLimit(answer) === undefined ? 'give a duration, for example 30s or 1h' : undefined
const checkStartPolicy = checkWith((answer) => startPolicy(answer, new Date()))

export const askName = (): Promise<string> =>
  askText(
    'Consumer name',
    'the argument CONSUMER',
    '',
    checkWith((name) => checkName('consumer', name)),
    'CONSUMER: Name of the consumer',
  )

const helpOn = (option: Option) => `--${option}: ${consumerFlags[option].summary}`

/** Asks for the value of a flag, and shows its help for the answer `?`. */
const askFlag = (question: string, option: Option, initial?: string, check?: AnswerCheck) =>
  askText(question, `--${option}`, initial, check, helpOn(option))

/** Like `askFlag`, for yes or no. The default is no. */
const askSwitch = (question: string, option: Option, flag = `--${option}`) =>
  askYes(question, flag, false, helpOn(option))

/** Asks for the deliver subject, also with --defaults. An empty answer sets `options.pull`. */
async function askTarget(option: Option, options: ConsumerOptions): Promise<string | undefined> {
  const target = await askFlag('Delivery target (empty for Pull Consumers)', option)
  if (!target) options.pull = true
  return target || undefined
}

type Question = {
  option: Option
  /** Asked only if this is true. */
  when?: (options: ConsumerOptions) => boolean
  /** Returns the value of the option. It may also set related ones in `options`. */
  ask: (option: Option, options: ConsumerOptions, place?: Place) => Promise<unknown>
}

/** 0 would select a default, which the prompt does not show. */
const checkPositiveOrMinusOne: AnswerCheck = (answer) =>
  readCountOrMinusOne(answer) ? undefined : 'give a whole number from 1 up, or -1 for no limit'

const isPush = ({target}: ConsumerOptions) => Boolean(target)
const needsAcks = ({ack}: ConsumerOptions) => ack !== 'none'
/** With the ack policy flow_control, the server sets the heartbeat and flow control itself. */
const canChooseFlowControl = (options: ConsumerOptions) =>
  isPush(options) && options.ack !== 'flow_control'
const choices = <T extends string>(...values: T[]) => values.map((value) => ({name: value, value}))

const ACK_POLICIES = [
  {value: 'explicit', description: 'Acknowledge each message, or it is delivered again'},
  {value: 'all', description: 'Acknowledging a message also acknowledges all earlier ones'},
  {value: 'none', description: 'Deliver each message once: it is lost if the client fails'},
].map((choice) => ({...choice, name: choice.value}))

/**
 * All questions. Each offers as its default the value that the consumer would get without an
 * answer, apart from the details in `askBackoff`. The order is that of the Go client, except for
 * --max-deliver, which depends on the backoff.
 */
const QUESTIONS: Question[] = [
  {option: 'target', when: ({pull}) => !pull && canAsk(), ask: askTarget},
  {
    option: 'deliver-group',
    when: isPush,
    ask: async (option) => (await askFlag('Delivery Queue Group', option)) || undefined,
  },
  {
    option: 'deliver',
    ask: (option) =>
      askFlag(
        'Start policy (all, new, last, subject, 1h, msg sequence)',
        option,
        'all',
        checkStartPolicy,
      ),
  },
  {
    option: 'ack',
    ask: (option, options) =>
      askChoice(
        'Acknowledgment policy',
        `--${option}`,
        ACK_POLICIES,
        isPush(options) ? 'none' : 'explicit',
      ),
  },
  {
    option: 'replay',
    ask: (option) =>
      askChoice('Replay policy', `--${option}`, choices('instant', 'original'), 'instant'),
  },
  {
    option: 'filter',
    ask: async (option) => {
      const subjects = await askFlag('Filter Stream by subjects (blank for all)', option)
      return subjects ? [subjects] : undefined
    },
  },
  {option: 'max-pending', when: needsAcks, ask: askMaxPending},
  {
    option: 'heartbeat',
    when: canChooseFlowControl,
    ask: async (option) =>
      readDurationLimit(await askFlag('Idle Heartbeat', option, '0s', checkDurationOrMinusOne)),
  },
  {
    option: 'flow-control',
    when: canChooseFlowControl,
    ask: (option) => askSwitch('Enable Flow Control, ie --flow-control', option),
  },
  {
    option: 'headers-only',
    ask: (option) => askSwitch('Deliver headers only without bodies', option, `--no-${option}`),
  },
  {option: 'backoff', when: needsAcks, ask: askBackoff},
  {
    option: 'max-deliver',
    when: needsAcks,
    ask: async (option, options) => {
      const proposed = String(defaultConsumerConfig(options).max_deliver)
      return readCountOrMinusOne(
        await askFlag('Maximum Allowed Deliveries', option, proposed, checkPositiveOrMinusOne),
      )
    },
  },
]

/** @param typedFlags the flags on the command line, also empty ones, which `options` lacks */
export function listOpenQuestions(
  options: ConsumerOptions & {defaults?: boolean},
  typedFlags: Set<string>,
): Question[] {
  return QUESTIONS.filter(({option, when}) => {
    const takesDefault = options.defaults && option !== 'target'
    const isAnswered = options[option] !== undefined || typedFlags.has(option)
    return !takesDefault && !isAnswered && (!when || when(options))
  })
}

/**
 * Checks what is possible before connecting: that there is a terminal if something without a
 * default is missing, and that the flags fit the mode (push or pull). With NATS_COMPAT=go, flags
 * of the other mode are deleted from `options` instead.
 *
 * @param isDraft whether the configuration is only validated or saved, which needs no stream
 * @throws UsageError
 */
export function checkBeforePrompts(
  {stream, consumer}: {stream?: string; consumer?: string},
  options: ConsumerOptions,
  isDraft: boolean,
  reporter: Reporter,
): void {
  // Without one of these flags, a prompt can still decide between push and pull.
  const isModeKnown = options.pull || options.target || !canAsk()
  if (isModeKnown) dropModeFlags({}, options, reporter)
  const missing = [
    ...(stream || isDraft ? [] : ['STREAM']),
    ...(consumer || options.ephemeral ? [] : ['CONSUMER']),
  ]
  refuseMissingWithoutTerminal(missing, MissingArgument)
}

/** Prompts for the settings without a flag. */
export async function askConsumer(
  name: string | undefined,
  flags: ConsumerOptions,
  typedFlags: Set<string>,
  place: Place | undefined,
  reporter: Reporter,
): Promise<ConsumerOptions> {
  const {createConsumerCheck} = await import('./objections.ts')
  return askQuestions(flags, {
    listOpen: (options) => listOpenQuestions(options, typedFlags),
    ask: ({option, ask}, options) => ask(option, options, place),
    check: await createConsumerCheck(name, place, reporter),
  })
}

async function askMaxPending(option: Option, _options: ConsumerOptions, place?: Place) {
  const proposed = place ? await proposeMaxPending(place.api, place.stream) : DEFAULT_MAX_PENDING
  const question = 'Maximum Acknowledgments Pending'
  const answer = readCountOrMinusOne(
    await askFlag(question, option, String(proposed), checkPositiveOrMinusOne),
  )

  // If the user accepts the proposal, 0 selects the default of the server, which may be lower.
  return answer === proposed ? 0 : answer
}

/**
 * Also sets the other options of a backoff, unless they are given. As in the Go client, the prompts
 * propose up to 10m in 20 steps, although the flags default to 20m and 10 steps.
 */
async function askBackoff(option: Option, options: ConsumerOptions): Promise<'linear' | undefined> {
  if (!(await askSwitch('Add a Retry Backoff Policy', option))) return undefined
  const flag = `--${option}`
  const policy = await askChoice('Backoff policy', flag, choices('linear', 'none'), 'linear')
  if (policy === 'none') return undefined

  const checkPositiveDuration: AnswerCheck = (answer) =>
    readNanoseconds(answer) ? undefined : 'give a duration, for example 30s or 1h'
  options['backoff-min'] ??= readNanoseconds(
    await askFlag('Minimum retry time', 'backoff-min', '1m', checkPositiveDuration),
  )
  options['backoff-max'] ??= readNanoseconds(
    await askFlag('Maximum retry time', 'backoff-max', '10m', checkPositiveDuration),
  )

  const checkSteps: AnswerCheck = (answer) =>
    (readCountOrMinusOne(answer) ?? 0) > 0 ? undefined : 'give a whole number from 1 up'
  const proposed = String(
    countBackoffSteps(options, options['max-deliver'], PROPOSED_BACKOFF_STEPS),
  )
  const question = 'Number of steps to generate in the policy'
  options['backoff-steps'] ??= Number(
    readCountOrMinusOne(await askFlag(question, 'backoff-steps', proposed, checkSteps)),
  )
  return 'linear'
}
