import {quoteForShell} from '#core/base/text.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readStore} from '#core/jetstream/health/dead-letter-streams.ts'
import {formatNumber, localTime} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type Letter, readLetters} from '#topics/dead-letters/letters.ts'
import {readMessages} from '#topics/dead-letters/messages.ts'
import {type LetterSummary, toLetterSummary} from '#topics/dead-letters/record.ts'
import {formatReason} from '#topics/dead-letters/render.ts'
import {type ListSource, wholeListSource} from './list.ts'
import {MessageView} from './messages.ts'
import {createPage, type KeyAction} from './view.ts'

const reporter = SILENT

/**
 * The dead letters in a stream. To show subjects, the messages of visible dead letters are read.
 */
export const letterList = (api: JetStreamApi, decoder: Decoder, store: string): ListSource =>
  wholeListSource<Letter & Partial<LetterSummary>>({
    head: ['ID', 'Given Up', 'Stream', 'Consumer', 'Subject', 'Deliveries', 'Reason'],
    layout: {main: 'Subject', shorten: ['Reason', 'Consumer', 'Stream'], drop: ['Deliveries']},
    empty: 'There are no dead letters.',
    orders: {newest: ({id}) => id, stream: undefined},
    name: ({stream, consumer, id}) => `${stream} ${consumer} ${id}`,
    read: async () => readLetters(api, [await readStore(api, store)], reporter),
    async addDetails(letters) {
      const found = new Map<Letter, LetterSummary>()
      for await (const one of readMessages(api, letters, reporter)) {
        found.set(one.letter, toLetterSummary(one))
      }
      return letters.map((letter) => found.get(letter)!)
    },
    item: (letter) => {
      const {id, given_up, stream, consumer, sequence, deliveries, subject, problem = ''} = letter
      const from = `--store=${quoteForShell(store)}`
      const actions: KeyAction[] = [
        {key: 'y', line: `dead-letters replay ${id} ${from}`},
        {key: 'd', line: `dead-letters drop ${id} ${from}`},
      ]

      return {
        cells: [
          String(id),
          localTime(given_up),
          stream,
          consumer,
          subject ?? problem,
          formatNumber(deliveries),
          formatReason(letter),
        ],
        actions,
        open: () =>
          createPage(
            `${stream} ${sequence}`,
            () => new MessageView(api, decoder, stream, {next: async () => sequence}),
          ),
      }
    },
  })
