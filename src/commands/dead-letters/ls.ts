import {UsageError} from '#core/base/errors.ts'
import {compareValues} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {GONE} from '#topics/dead-letters/messages.ts'
import {toLetterSummary} from '#topics/dead-letters/record.ts'
import {renderLetters} from '#topics/dead-letters/render.ts'
import {createLetterSelector, selectionFlags} from '#topics/dead-letters/select.ts'

export default class DeadLettersLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List messages that consumers gave up on'
  static override description =
    `A consumer gives up on a message after --max-deliver attempts, or when a client terminates it. \`nats dead-letters setup\` creates the stream that keeps a list of these dead letters.

The list does not contain the messages. Work queues and interest streams delete a message as soon as a client terminates it, or acknowledges it late: it is then "no longer stored".`
  static override aliases = ['dead-letters:list']
  static override examples = examples(
    '',
    'ORDERS DISPATCH --since 2h',
    `--expression 'data contains "acme"'`,
  )
  static override args = {
    stream: Args.string({description: 'Only messages of this stream'}),
    consumer: Args.string({description: 'Only messages that this consumer gave up on'}),
  }
  static override commonFlags = ['subject', 'since', 'expression', 'json']
  static override flags = {
    ...selectionFlags,
    stream: {...selectionFlags.stream, hidden: true},
    consumer: {...selectionFlags.consumer, hidden: true},
  }

  async run() {
    const {args, flags} = await this.parse(DeadLettersLs)
    for (const name of ['stream', 'consumer'] as const) {
      if (args[name] === undefined || flags[name] === undefined) continue
      throw new UsageError(
        `--${name} and the argument ${name.toUpperCase()} contradict each other`,
        'give one of them',
      )
    }

    const decoder = await this.codecs.decoder(flags)
    const findLetters = createLetterSelector({...flags, ...args}, decoder, this.reporter)
    const selected = await findLetters(await this.jetstream())

    const letters = await Array.fromAsync(selected.read(), (found) => toLetterSummary(found))
    letters.sort(
      (a, b) => Date.parse(a.given_up) - Date.parse(b.given_up) || compareValues(a.id, b.id),
    )

    this.log(letters.length > 0 ? renderLetters(letters) : 'No dead letters')
    if (letters.some(({cause, problem}) => cause === 'max_deliver' && problem === GONE)) {
      this.notice(
        `In a work queue or interest stream, a message that reached the delivery limit and is ${GONE} was probably finished, but acknowledged too late`,
      )
    }
    decoder?.finish(letters)
    return letters
  }
}
