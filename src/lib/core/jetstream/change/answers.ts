// Asks for the settings of a stream or consumer, and checks each answer at once.
import {CliError} from '#core/base/errors.ts'
import {writeError} from '#core/output/stdout.ts'
import {sameValue} from '../config/fields.ts'

/** Something that the server will probably refuse, or that can hardly be meant. */
export type Objection = {
  text: string
  /** The option whose answer can remove it. It is not shown before that question. */
  option?: string
}

type Questions<Options, Question> = {
  /** The questions that the options leave open, in their order. */
  listOpen: (options: Options) => Question[]
  /** Returns the value of its option. It may set related options as well. */
  ask: (question: Question, options: Options) => Promise<unknown>
  /** @throws CliError for options that are certainly invalid */
  check: (options: Options, open: string[]) => Promise<Objection[]>
}

/**
 * Repeats a question until its answer causes no new objection. The same answer twice is accepted,
 * because only the server knows for certain what it refuses.
 *
 * @throws as `check`, if the given options are invalid already
 */
export async function askQuestions<Options extends object, Question extends {option: string}>(
  given: Options,
  {listOpen, ask, check}: Questions<Options, Question>,
): Promise<Options> {
  const answered = new Set<string>()
  const accepted = new Set<string>()
  const listRemaining = (options: Options) =>
    listOpen(options).filter(({option}) => !answered.has(option))

  const findNewObjections = async (options: Options) => {
    const open = listRemaining(options).map(({option}) => option)
    return (await check(options, open))
      .filter(({text, option = ''}) => !accepted.has(text) && !open.includes(option))
      .map(({text}) => text)
  }

  const askUntilAccepted = async (question: Question, before: Options): Promise<Options> => {
    let previous: Options | undefined
    for (;;) {
      const options = {...before}
      Object.assign(options, {[question.option]: await ask(question, options)})
      const objections = await findNewObjections(options).catch(showError)
      if (!objections) continue
      if (objections.length === 0 || sameValue(options, previous)) {
        for (const text of objections) accepted.add(text)
        return options
      }

      for (const text of objections) show(text)
      show('Give another answer, or repeat this one to keep it')
      previous = options
    }
  }

  let options = {...given}
  for (const text of await findNewObjections(options)) {
    show(text)
    accepted.add(text)
  }

  for (;;) {
    const [question] = listRemaining(options)
    if (!question) return options
    answered.add(question.option)
    options = await askUntilAccepted(question, options)
  }
}

const show = (text: string) => writeError(`> ${text}\n`)

function showError(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error
  show(error.hint ? `${error.message}: ${error.hint}` : error.message)
}
