// Asks for the settings of a stream or consumer, and checks all options after each answer. An
// invalid answer must be replaced. An answer with an objection is kept if the user repeats it, and
// that objection is not shown again. An objection is held back while its option is still unasked.
import {CliError} from '#core/base/errors.ts'
import {writeStderr} from '#core/output/stdout.ts'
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
  /**
   * @param unaskedOptions the options whose questions are still to come
   * @throws CliError for options that are certainly invalid
   */
  check: (options: Options, unaskedOptions: string[]) => Promise<Objection[]>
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
  const askedOptions = new Set<string>()
  const acceptedObjections = new Set<string>()
  const listRemaining = (options: Options) =>
    listOpen(options).filter(({option}) => !askedOptions.has(option))

  const findNewObjections = async (candidate: Options) => {
    const unaskedOptions = listRemaining(candidate).map(({option}) => option)
    return (await check(candidate, unaskedOptions))
      .filter(
        ({text, option = ''}) => !acceptedObjections.has(text) && !unaskedOptions.includes(option),
      )
      .map(({text}) => text)
  }

  const askUntilAccepted = async (question: Question, before: Options): Promise<Options> => {
    /** The options with the last answer that had objections. */
    let objectedTo: Options | undefined
    for (;;) {
      const candidate = {...before}
      // `ask` may set related options in the copy, which is dropped if the question is repeated.
      const answer = await ask(question, candidate)
      Object.assign(candidate, {[question.option]: answer})
      const objections = await findNewObjections(candidate).catch(showInvalidAnswer)
      // Undefined means that the answer is invalid, and an empty list that it is fine.
      if (!objections) continue
      if (objections.length === 0 || sameValue(candidate, objectedTo)) {
        for (const text of objections) acceptedObjections.add(text)
        return candidate
      }

      for (const text of objections) show(text)
      show('Give another answer, or repeat this one to keep it')
      objectedTo = candidate
    }
  }

  let options = {...given}
  // Objections that exist before the first question are only shown, so that they block no answer.
  for (const text of await findNewObjections(options)) {
    show(text)
    acceptedObjections.add(text)
  }

  for (;;) {
    const [question] = listRemaining(options)
    if (!question) return options
    askedOptions.add(question.option)
    options = await askUntilAccepted(question, options)
  }
}

const show = (text: string) => writeStderr(`> ${text}\n`)

function showInvalidAnswer(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error
  show(error.hint ? `${error.message}: ${error.hint}` : error.message)
}
