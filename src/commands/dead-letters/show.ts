import {PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {type LetterRecord, toLetterRecord} from '#topics/dead-letters/record.ts'
import {renderLetter} from '#topics/dead-letters/render.ts'
import {createLetterSelector, idArg, selectionFlags} from '#topics/dead-letters/select.ts'
import {MessageWriter} from '#topics/stream/messages.ts'

export default class DeadLettersShow extends NatsCommand<LetterRecord> {
  readonly impact = 'reads'
  static override summary = 'Print messages that consumers gave up on'
  static override description =
    'Prints the messages like `nats stream cat`, each with the reason. --expression can use all members that --json prints: see `nats help expressions`.'
  static override examples = examples(
    '12',
    '--stream ORDERS --since 2h --raw',
    `--expression 'data matches "acme|umbrella"' --json`,
  )
  static override args = {id: idArg}
  static override commonFlags = ['stream', 'consumer', 'subject', 'raw', 'json']
  static override flags = {
    ...selectionFlags,
    raw: Flags.boolean({summary: 'Print only message bodies, one per line'}),
    ...printFlags,
  }
  static override contradictions = [PRINT_CONTRADICTIONS]

  async run() {
    const {args, flags} = await this.parse(DeadLettersShow)
    // The selector evaluates --expression, because it applies to the dead letter, not only to its
    // message.
    const printing = await this.codecs.printing({...flags, expression: undefined}, 'stored')
    // A decoder that only suggests --decode decodes nothing, so the expression must not get it.
    const expressionDecoder = printing.decoder?.isOnlyHinting ? undefined : printing.decoder
    const select = createLetterSelector({...flags, ...args}, expressionDecoder, this.reporter)
    const selected = await select(await this.jetstream())

    const {decoder, form, format} = printing
    // The writer needs no stream name, because each message is passed with its own.
    const writer = new MessageWriter('', printing)
    const {output} = writer

    for await (const found of selected.read()) {
      const {letter, message, problem} = found
      if (form === 'json') {
        if (message) decoder?.decodeInPlace(message.message)
        this.emit(toLetterRecord(found))
        await output.busy
        continue
      }

      // With --raw or a --format template, stdout has only messages. A letter is then shown on
      // stderr, and only if its message is missing.
      if (form === 'text' && !format) output.writeText(`${renderLetter(letter, problem)}\n\n`)
      else if (!message) this.inform(renderLetter(letter, problem))

      if (message) writer.write({...message, stream: letter.stream})
      output.commit()
      await output.busy
    }

    await output.end()
    decoder?.finish()
  }
}
