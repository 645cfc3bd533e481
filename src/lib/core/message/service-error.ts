import {ExitCode} from '#core/base/errors.ts'
import type {HeaderList, Message} from './headers.ts'
import {IncompleteAnswer} from './requester.ts'

/** The error in a response (ADR-32), if any. */
export function readServiceError({headers = []}: Message): IncompleteAnswer | undefined {
  const code = readHeader(headers, 'Nats-Service-Error-Code')
  const description = readHeader(headers, 'Nats-Service-Error')
  if (code === undefined && description === undefined) return undefined
  const what = [code && ` ${code}`, description && `: ${description}`].filter(Boolean).join('')
  return new IncompleteAnswer(`the service answered with error${what}`, {exitCode: ExitCode.Failed})
}

const readHeader = (headers: HeaderList, wanted: string): string | undefined =>
  headers.find(([name]) => name.toLowerCase() === wanted.toLowerCase())?.[1]
