import type {Integer} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'

export const EVENT_SEVERITIES = ['info', 'warning', 'critical'] as const
export type EventSeverity = (typeof EVENT_SEVERITIES)[number]

/** Values by their labels. Empty values are omitted, and lists have one line per entry. */
export type EventFacts = {[label: string]: string | string[]}

export type EventDescription = {
  severity: EventSeverity
  /** Printed in brackets before the line: `Stream Create`. */
  label: string
  line: string
  title: string
  facts: EventFacts
  /** Parts of the block that have a title. */
  parts?: {[title: string]: EventFacts}
}

export type Describe = (event: Json) => EventDescription

export const CLIENT = {
  id: 0 as Integer,
  user: '',
  name: '',
  acc: '',
  name_tag: '',
  lang: '',
  ver: '',
  host: '',
  kind: '',
  client_type: '',
  rtt: 0 as Integer,
}

/** The account of a client. With JWTs, `acc` is its key and `name_tag` its name. */
export const getAccountName = ({name_tag, acc}: {name_tag: string; acc: string}): string =>
  name_tag || acc

export function clientFacts(client: typeof CLIENT): EventFacts {
  const {id, user, name, lang, ver, host, kind, client_type} = client
  return {
    ID: id ? String(id) : '',
    User: user,
    Name: name,
    Account: getAccountName(client),
    'Library Version': ver && lang ? `${ver}  Language: ${lang}` : ver,
    Host: host,
    'Client Kind': kind,
    'Client Type': client_type,
  }
}
