import type {Integer} from '#core/base/integers.ts'
import {ALL_STREAMS, type Forecast} from '#core/jetstream/api/destructive/announcement.ts'
import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {counted} from '#core/output/human.ts'
import {conform} from '#core/system-api/conform.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

const ACCOUNT = {
  name: '',
  stream_detail: [{name: '', state: {messages: 0 as Integer, consumer_count: 0}}],
}

/**
 * Finds the streams of all accounts that no other running server has. Only a running server can
 * report its streams.
 */
export async function forecastRemovedServer(
  servers: Servers,
  name: string,
  isRunning: boolean,
): Promise<{forecasts: Forecast[]; isEmpty: boolean}> {
  if (!isRunning) {
    const unknown =
      'it is down, so its streams are not known: those with one replica are lost. `nats stream ls` shows them as unreachable in each account'
    const forecast = {
      title: `Server ${name}`,
      stream: ALL_STREAMS,
      loss: NO_LOSS,
      descriptions: [unknown],
    }
    return {forecasts: [forecast], isEmpty: false}
  }

  const {answers} = await collectAnswers(servers, {
    kind: 'JSZ',
    options: {accounts: true, streams: true},
  })
  const {domain} = answers.find(({server}) => server.name === name)?.server ?? {}

  const copies = answers
    .filter(({server}) => server.domain === domain)
    .flatMap(({server, data}) =>
      listCopies(data.account_details).map((copy) => ({...copy, server: server.name})),
    )

  const elsewhere = new Set(copies.filter(({server}) => server !== name).map(({title}) => title))
  const forecasts = copies
    .filter(({title}) => !elsewhere.has(title))
    .map(({title, state: {messages, consumer_count: positions}}) => ({
      title,
      stream: ALL_STREAMS,
      loss: {messages, positions},
      descriptions: [`its only copy is on ${name}, with ${counted(messages, 'message')}`],
    }))
  const hasAnswered = answers.some(({server}) => server.name === name)
  return {forecasts, isEmpty: hasAnswered && !copies.some(({server}) => server === name)}
}

function listCopies(details: unknown) {
  return conform(details, [ACCOUNT]).flatMap((account) =>
    account.stream_detail.map(({name, state}) => ({
      title: `Stream ${name} of account ${account.name}`,
      state,
    })),
  )
}
